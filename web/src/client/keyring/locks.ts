/**
 * The keyring's encryption, which is that of Matrix's secret storage: docs/decisions/0131. A *lock* holds the private
 * master key under a password or passkey. The master key opens everything else.
 */
import type { AESEncryptedSecretStoragePayload } from "matrix-js-sdk/lib/@types/AESEncryptedSecretStoragePayload.js";
import { deriveRecoveryKeyFromPassphrase } from "matrix-js-sdk/lib/crypto-api/key-passphrase.js";
import decryptItem from "matrix-js-sdk/lib/utils/decryptAESSecretStorageItem.js";
import encryptItem from "matrix-js-sdk/lib/utils/encryptAESSecretStorageItem.js";
import { fromBase64, randomBytes, toBase64 } from "../bytes.ts";
import { KEYRING } from "../session/credentials.ts";
import { deriveSecret, STRETCH_ITERATIONS } from "../session/derivation.ts";
import { logged } from "../../model/failureLog.ts";

export type Sealed = AESEncryptedSecretStoragePayload;

export interface PasswordLock extends Sealed {
    salt: string;
    iterations: number;
    /** Its key is derived like the secret that signs in. Locks of version 1.0 lack this. */
    version?: 2;
}

const ITERATIONS = 500_000;
/** A forged lock must not keep the browser busy. */
const ITERATIONS_MAX = 10_000_000;

/** `key` is in Base64. Each purpose has its own derived keys. */
export function seal(text: string, key: string, purpose: string): Promise<Sealed> {
    return encryptItem(text, fromBase64(key), `${KEYRING}.${purpose}`);
}

/** Null if it was sealed with another key, or changed. */
export async function unseal(sealed: Sealed | undefined, key: string, purpose: string): Promise<string | null> {
    return sealed ? decryptItem(sealed, fromBase64(key), `${KEYRING}.${purpose}`).catch(logged("storage", null)) : null;
}

export async function createPasswordLock(
    masterKey: string,
    digest: string,
    accountSalt?: string,
): Promise<PasswordLock> {
    if (accountSalt) {
        const sealed = await seal(masterKey, await deriveSecret(digest, accountSalt, "lock"), "password");
        return { ...sealed, salt: accountSalt, iterations: STRETCH_ITERATIONS, version: 2 };
    }
    const salt = toBase64(randomBytes(24));
    const key = toBase64(await deriveRecoveryKeyFromPassphrase(digest, salt, ITERATIONS));
    return { ...(await seal(masterKey, key, "password")), salt, iterations: ITERATIONS };
}

export async function openPasswordLock(lock: PasswordLock | undefined, digest: string): Promise<string | null> {
    if (lock?.version === 2) return unseal(lock, await deriveSecret(digest, String(lock.salt), "lock"), "password");
    if (typeof lock?.salt !== "string" || !(lock.iterations >= 1 && lock.iterations <= ITERATIONS_MAX)) return null;
    return unseal(
        lock,
        toBase64(await deriveRecoveryKeyFromPassphrase(digest, lock.salt, lock.iterations)),
        "password",
    );
}

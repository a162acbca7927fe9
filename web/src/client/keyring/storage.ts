/**
 * The keyring's account data, encrypted like Matrix's secret storage: docs/decisions/0131. A *lock* holds the private
 * master key under a password or passkey. The master key opens everything else.
 */
import type { MatrixClient } from "matrix-js-sdk";
import type { AESEncryptedSecretStoragePayload } from "matrix-js-sdk/lib/@types/AESEncryptedSecretStoragePayload.js";
import { deriveRecoveryKeyFromPassphrase } from "matrix-js-sdk/lib/crypto-api/index.js";
import decryptItem from "matrix-js-sdk/lib/utils/decryptAESSecretStorageItem.js";
import encryptItem from "matrix-js-sdk/lib/utils/encryptAESSecretStorageItem.js";
import { fromBase64, randomBytes, toBase64 } from "../bytes.ts";
import { toFailure } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { KEYRING } from "../session/credentials.ts";
import { deriveSecret, STRETCH_ITERATIONS } from "../session/derivation.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

export type Sealed = AESEncryptedSecretStoragePayload;

export interface PasswordLock extends Sealed {
    salt: string;
    iterations: number;
    /** Its key is derived like the secret that signs in. Locks of version 1.0 lack this. */
    version?: 2;
}

/** The server leaves account data with the field `encrypted` out of person files. */
export interface Locks<Lock> {
    /** The public key of the identity that they open. */
    master_key?: string;
    /** The person does not want such a lock. */
    declined?: boolean;
    encrypted?: Record<string, Lock>;
}

type Name = "password" | "passkeys" | "secrets" | "consents" | "missing";

const ITERATIONS = 500_000;
/** A forged lock must not keep the browser busy. */
const ITERATIONS_MAX = 10_000_000;

function pathOf(client: MatrixClient, name: Name): string {
    return apiPath`/user/${client.getSafeUserId()}/account_data/${`${KEYRING}.${name}`}`;
}

/** Asks the server, because the first sync may take long, and another device may just have written. */
export async function read<T extends object>(client: MatrixClient, name: Name): Promise<Partial<T>> {
    return request<T>(client, "GET", pathOf(client, name)).catch((error: unknown) =>
        toFailure(error).kind === "not-found" ? {} : Promise.reject(error),
    );
}

export async function write(client: MatrixClient, name: Name, content: object): Promise<void> {
    await request(client, "PUT", pathOf(client, name), content);
}

/** `key` is in Base64. Each purpose has its own derived keys. */
export function seal(text: string, key: string, purpose: string): Promise<Sealed> {
    return encryptItem(text, fromBase64(key), `${KEYRING}.${purpose}`);
}

/** Null if it was sealed with another key, or changed. */
export async function unseal(sealed: Sealed | undefined, key: string, purpose: string): Promise<string | null> {
    return sealed ? decryptItem(sealed, fromBase64(key), `${KEYRING}.${purpose}`).catch(logged("storage", null)) : null;
}

/** Reads account data that only unlocked devices can read and write. */
export async function readSealed<T>(client: MatrixClient, name: Name, masterKey: string): Promise<T | null> {
    const { encrypted } = await read<Locks<Sealed>>(client, name);
    try {
        return JSON.parse((await unseal(encrypted?.master, masterKey, name)) ?? "null") as T | null;
    } catch (error) {
        logFailure("storage", error);
        return null;
    }
}

export async function writeSealed(client: MatrixClient, name: Name, masterKey: string, value: object): Promise<void> {
    await write(client, name, { encrypted: { master: await seal(JSON.stringify(value), masterKey, name) } });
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

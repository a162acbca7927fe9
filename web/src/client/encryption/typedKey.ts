/** Reads a typed recovery key or passphrase. */
import { decodeRecoveryKey, deriveRecoveryKeyFromPassphrase } from "matrix-js-sdk/lib/crypto-api/index.js";

export async function decodeKey(
    text: string,
    passphrase?: { salt: string; iterations: number; bits?: number },
): Promise<Uint8Array<ArrayBuffer> | null> {
    try {
        return decodeRecoveryKey(text.replace(/\s+/g, ""));
    } catch {
        if (!passphrase) return null;
        return deriveRecoveryKeyFromPassphrase(text, passphrase.salt, passphrase.iterations, passphrase.bits);
    }
}

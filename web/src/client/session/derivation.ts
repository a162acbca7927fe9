/**
 * Derives two unrelated secrets from a password: one signs in, and one opens the lock (docs/decisions/0131). The cost is
 * fixed here, so the server cannot lower it. Does not load the SDK.
 */
import { encode, randomBytes, toBase64, toHex } from "../bytes.ts";

export const STRETCH_ITERATIONS = 600_000;

/** A sign-in needs both secrets, shortly after each other. */
const REMEMBERED_MS = 60_000;
const stretched = new Map<string, Promise<ArrayBuffer>>();

async function deriveBits(secret: BufferSource, parameters: Pbkdf2Params | HkdfParams): Promise<ArrayBuffer> {
    const key = await crypto.subtle.importKey("raw", secret, parameters.name, false, ["deriveBits"]);
    return crypto.subtle.deriveBits(parameters, key, 256);
}

/** `digest` comes from `digestOf`. */
export async function deriveSecret(digest: string, salt: string, purpose: "sign-in" | "lock"): Promise<string> {
    const id = `${digest} ${salt}`;
    const key =
        stretched.get(id) ??
        deriveBits(encode(digest), {
            name: "PBKDF2",
            hash: "SHA-256",
            salt: encode(salt),
            iterations: STRETCH_ITERATIONS,
        });
    stretched.set(id, key);
    setTimeout(() => stretched.delete(id), REMEMBERED_MS);
    return toBase64(
        await deriveBits(await key, {
            name: "HKDF",
            hash: "SHA-256",
            salt: encode(""),
            info: encode(`io.alphorn.${purpose}`),
        }),
    );
}

export function newSalt(): string {
    return toHex(randomBytes(16));
}

/** What is sent in the place of a password. */
export async function signInSecret(digest: string, salt: string): Promise<string> {
    return `$alphorn1$${salt}$${await deriveSecret(digest, salt, "sign-in")}`;
}

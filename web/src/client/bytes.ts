/** Random bytes, derived bytes, and their conversions. */

export type Bytes = Uint8Array<ArrayBuffer>;

export async function hkdf(secret: Bytes, info: string, bits: number): Promise<Bytes> {
    const key = await crypto.subtle.importKey("raw", secret, "HKDF", false, ["deriveBits"]);
    return new Uint8Array(
        await crypto.subtle.deriveBits(
            { name: "HKDF", hash: "SHA-256", salt: new Uint8Array(0), info: encode(info) },
            key,
            bits,
        ),
    );
}

export function randomBytes(count: number): Bytes {
    return crypto.getRandomValues(new Uint8Array(count));
}

export function encode(text: string): Bytes {
    return Uint8Array.from(new TextEncoder().encode(text));
}

export function toHex(bytes: Uint8Array): string {
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function toBase64(bytes: ArrayBuffer | Uint8Array): string {
    return btoa(String.fromCharCode(...new Uint8Array(bytes)));
}

export function toBase64Url(bytes: Uint8Array): string {
    return toBase64(bytes).replace(/=+$/, "").replaceAll("+", "-").replaceAll("/", "_");
}

/** Accepts both alphabets. */
export function fromBase64(text: string): Bytes {
    return Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (letter) => letter.charCodeAt(0));
}

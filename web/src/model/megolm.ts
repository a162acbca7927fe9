/** Reads and advances Megolm data. Specification: "Megolm group ratchet". Pure. */

const EXPORT_BYTES = 165;
const RATCHET_AT = 5;
const PART_BYTES = 32;
/** Clients start a new session after 100 messages, unless a room asks for more. */
const STEPS_MAX = 10_000;

function decode(base64: string): Uint8Array<ArrayBuffer> {
    return Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
}

/** The position of a message in its session. Null if the ciphertext is not valid. */
export function messageIndex(ciphertext: unknown): number | null {
    if (typeof ciphertext !== "string" || !/^[A-Za-z0-9+/]{12}/.test(ciphertext)) return null;
    const [, tag, ...varint] = decode(ciphertext.slice(0, 12));
    const length = varint.findIndex((byte) => byte < 0x80) + 1;
    if (tag !== 0x08 || length < 1 || length > 5) return null;
    return varint.slice(0, length).reduceRight((sum, byte) => sum * 128 + (byte & 0x7f), 0);
}

/**
 * Returns an exported session key that opens the messages from `index` on, and no earlier ones. The SDK only exports
 * from the first message that it can read. Null if the key starts later.
 */
export async function advanceSessionKey(sessionKey: string, index: number): Promise<string | null> {
    const key = decode(sessionKey);
    if (key.length !== EXPORT_BYTES) return null;
    const view = new DataView(key.buffer);
    const first = view.getUint32(1);
    if (index < first || index - first > STEPS_MAX) return null;
    for (let next = first + 1; next <= index; next++) {
        // The highest part that changes with this step is the seed of itself and of all lower ones.
        const changed = [2 ** 24, 2 ** 16, 2 ** 8, 1].findIndex((period) => next % period === 0);
        const at = RATCHET_AT + changed * PART_BYTES;
        const algorithm = { name: "HMAC", hash: "SHA-256" };
        const seed = await crypto.subtle.importKey("raw", key.slice(at, at + PART_BYTES), algorithm, false, ["sign"]);
        for (let part = changed; part < 4; part++) {
            const value = await crypto.subtle.sign("HMAC", seed, Uint8Array.of(part));
            key.set(new Uint8Array(value), RATCHET_AT + part * PART_BYTES);
        }
    }
    view.setUint32(1, index);
    return btoa(String.fromCharCode(...key)).replace(/=+$/, "");
}

/**
 * On a shared workstation, the key of all stored data belongs to the window: it is in the session storage. If somebody
 * closes the window without signing out, the remaining data cannot be decrypted.
 */
import { logFailure } from "../../model/failureLog.ts";

const KEY = "alphorn.window-key";
const LEFT_AT = "alphorn.window-left";
/** A reload takes less time. If the window is restored later, it may be by somebody else. */
const AWAY_MAX_MS = 30_000;
const KEY_BYTES = 32;

/** Returns null if the browser blocks storage. */
function storage(): Storage | null {
    try {
        return globalThis.sessionStorage ?? null;
    } catch (error) {
        logFailure("windowKey", error);
        return null;
    }
}

function recordLeaving(): void {
    if (storage()?.getItem(KEY)) storage()?.setItem(LEFT_AT, String(Date.now()));
}

export async function windowKey(): Promise<CryptoKey | null> {
    const stored = storage()?.getItem(KEY);
    if (!stored) return null;
    const left = Number(storage()?.getItem(LEFT_AT) ?? Date.now());
    if (Math.abs(Date.now() - left) > AWAY_MAX_MS) {
        deleteWindowKey();
        return null;
    }
    storage()?.removeItem(LEFT_AT);
    globalThis.addEventListener?.("pagehide", recordLeaving);
    const bytes = Uint8Array.from(atob(stored), (sign) => sign.charCodeAt(0));
    return crypto.subtle.importKey("raw", bytes, "AES-GCM", false, ["encrypt", "decrypt"]);
}

/** From now on stored data is encrypted with this key. */
export function createWindowKey(): void {
    const bytes = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
    deleteWindowKey();
    storage()?.setItem(KEY, btoa(String.fromCharCode(...bytes)));
}

/** Also deletes what the window knows about its locked screen. */
export function deleteWindowKey(): void {
    for (const name of Object.keys(storage() ?? {})) if (name.startsWith("alphorn.")) storage()?.removeItem(name);
}

/** Whether the screen of a shared computer is locked. A reload does not change that. */
import { WritableStore } from "../../model/store.ts";

const ACTIVE_AT = "alphorn.active-at";

/** Null until the idle time was checked. */
export const screenLocked = new WritableStore<boolean | null>(null);

/** Somebody who talks is not idle. */
export const inCall = new WritableStore(false);

/** The time of the user's last action. Null right after the sign-in. */
export function activeAt(): number | null {
    const stored = sessionStorage.getItem(ACTIVE_AT);
    return stored === null ? null : Number(stored);
}

export function recordActivity(): void {
    sessionStorage.setItem(ACTIVE_AT, String(Date.now()));
}

export function lockScreen(): void {
    sessionStorage.setItem(ACTIVE_AT, "0");
    screenLocked.set(true);
}

export function unlockScreen(): void {
    recordActivity();
    screenLocked.set(false);
}

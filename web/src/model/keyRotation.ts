/** When a participant of a call replaces the key of their sound and pictures. Pure. */

/** Newcomers get a key that is younger than this, because several often come together. */
const SHARED_WITH_NEWCOMERS_MS = 10_000;
/** In a larger call somebody is always coming or going, and a new key costs a message to everybody. */
const SMALL_CALL_MAX = 30;
const LARGE_CALL_INTERVAL_MS = 60_000;

/** What has happened since the key was made. */
export interface KeyUse {
    ageMs: number;
    devices: number;
    /** A device needs the key, and could decrypt what was sent before it came. */
    hasNewcomer: boolean;
    /** A device that has the key has left the call. */
    hasLeaver: boolean;
    /** A host has removed somebody who has the key. */
    hasExpelled: boolean;
    /** A newcomer or leaver is a phone. Its keys are known to the server, which sees all packets. */
    involvesTelephone?: boolean;
}

/** Returns the time until the key has to be replaced, or null if it stays. */
export function rotationDueIn(use: KeyUse): number | null {
    const { ageMs, devices, hasNewcomer, hasLeaver } = use;
    if (use.hasExpelled || use.involvesTelephone) return 0;
    if (devices <= SMALL_CALL_MAX) return hasLeaver || (hasNewcomer && ageMs > SHARED_WITH_NEWCOMERS_MS) ? 0 : null;
    const remainingMs = Math.max(0, LARGE_CALL_INTERVAL_MS - ageMs);
    return hasLeaver || (hasNewcomer && remainingMs === 0) ? remainingMs : null;
}

/** New sign-ins to the account: those on other devices that the person has not confirmed. Pure. */

/** Ends the name of a device at a shared computer. The device sets it itself, and nothing verifies it. */
export const SHARED_MARK = " · shared";

export interface SignIn {
    id: string;
    /** When the device was added, in milliseconds; null if the server does not say. */
    createdAt: number | null;
    /** When somebody last signed in on it. Later than `createdAt` if the id was used again. */
    signedInAt: number | null;
    isCurrent: boolean;
    /** It receives keys, although the account's identity has not signed it. */
    isUnsigned?: boolean;
    /** Its name has the `SHARED_MARK`. */
    isShared?: boolean;
}

/** What the person has seen in earlier sessions. */
export interface SeenSignIns {
    /** When this list began. */
    since: number;
    confirmed: string[];
}

/** Identifies a sign-in. Somebody who signs in with the id of a confirmed device is announced again. */
export function signInKey({ id, createdAt, signedInAt }: SignIn): string {
    return signedInAt === createdAt ? id : `${id} ${signedInAt}`;
}

/**
 * The oldest first, but shared computers last, so that their calm notice hides no warning. `confirmed` contains the keys of
 * the sign-ins that the user has recognised. A verified device is no exception, because a stolen password verifies it. For
 * the same reason, `seen` counts only for the time before this session.
 */
export function newSignIns<Device extends SignIn>(
    devices: readonly Device[],
    confirmed: ReadonlySet<string>,
    seen?: SeenSignIns,
): Device[] {
    const since = devices.find((one) => one.isCurrent)?.createdAt ?? null;
    if (since === null) return [];

    const wasMissed = (one: SignIn): boolean =>
        seen !== undefined &&
        !seen.confirmed.includes(signInKey(one)) &&
        (one.isUnsigned || one.signedInAt! > seen.since);
    return devices
        .filter((one) => !one.isCurrent && !confirmed.has(signInKey(one)))
        .filter((one) => one.signedInAt !== null && (one.signedInAt > since || wasMissed(one)))
        .sort((a, b) => Number(a.isShared ?? false) - Number(b.isShared ?? false) || a.signedInAt! - b.signedInAt!);
}

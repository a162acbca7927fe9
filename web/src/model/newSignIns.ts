/** New sign-ins to the account: those on other devices that the person has not confirmed. Pure. */

export interface SignIn {
    id: string;
    /** When the device was added, in milliseconds; null if the server does not say. */
    createdAt: number | null;
    /** When somebody last signed in on it. Later than `createdAt` if the id was used again. */
    signedInAt: number | null;
    isCurrent: boolean;
    /** It receives keys, although the account's identity has not signed it. */
    isUnsigned?: boolean;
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
 * The oldest first. `confirmed` contains the keys of the sign-ins that the user has recognised. A verified device is no
 * exception, because a stolen password verifies it. For the same reason, `seen` counts only for the time before this session.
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
        .sort((a, b) => a.signedInAt! - b.signedInAt!);
}

/** New sign-ins to the account: on other devices, after this one was added, and not confirmed here. Pure. */

export interface SignIn {
    id: string;
    /** When the device was added, in milliseconds; null if the server does not say. */
    createdAt: number | null;
    /** When somebody last signed in on it. Later than `createdAt` if the id was used again. */
    signedInAt: number | null;
    isCurrent: boolean;
}

/** Identifies a sign-in. Somebody who signs in with the id of a confirmed device is announced again. */
export function signInKey({ id, createdAt, signedInAt }: SignIn): string {
    return signedInAt === createdAt ? id : `${id} ${signedInAt}`;
}

/**
 * The oldest first. `confirmed` contains the keys of the sign-ins that the user has recognised. A verified device is no
 * exception, because a stolen password verifies it.
 */
export function newSignIns<Device extends SignIn>(
    devices: readonly Device[],
    confirmed: ReadonlySet<string>,
): Device[] {
    const since = devices.find((one) => one.isCurrent)?.createdAt ?? null;
    if (since === null) return [];
    return devices
        .filter((one) => !one.isCurrent && !confirmed.has(signInKey(one)))
        .filter((one) => one.signedInAt !== null && one.signedInAt > since)
        .sort((a, b) => a.signedInAt! - b.signedInAt!);
}

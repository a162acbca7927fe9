/** What has to happen to the keys when the person enters or changes their password while they are signed in. */
import type { AlphornClient } from "../client.ts";
import { extendScreenLock, ofPassword } from "../session/credentials.ts";
import { CancelledError } from "../session/reauthentication.ts";
import { openVault } from "../session/session.ts";

/** `current`: the person has entered the current password already. */
export async function changePassword(
    client: AlphornClient,
    password: string,
    signOutOthers: boolean,
    current?: string,
): Promise<void> {
    const credentials = await ofPassword(password, true);
    await client.account.changePassword(password, signOutOthers, current);
    if (client.session.shared) await extendScreenLock(await openVault(), credentials);
    await client.keyring.addCredentials(credentials);
}

/** Asks for the password, so that it unlocks other devices. The server checks it, because a typo would lock the keys. */
export async function unlockWithPasswordFromNowOn(client: AlphornClient): Promise<void> {
    const password = await client.reauthentication.run(async (auth) => {
        await client.sdk.deleteMultipleDevices([], (auth ?? undefined) as never);
        return auth?.password;
    });
    if (typeof password !== "string") throw new CancelledError();
    await client.keyring.addCredentials(await ofPassword(password, false));
}

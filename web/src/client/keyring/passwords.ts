/** What has to happen to the keys when the person enters or changes their password while they are signed in. */
import type { AlphornClient } from "../client.ts";
import { logged } from "../../model/failureLog.ts";
import { Failure } from "../failures.ts";
import { extendScreenLock } from "../session/credentials.ts";
import { proveNewPassword, type PasswordProof } from "../session/passwordProof.ts";
import { CancelledError } from "../session/reauthentication.ts";
import { openVault } from "../session/session.ts";
import * as storage from "./storage.ts";

/** `current`: the person has entered the current password already. */
export async function changePassword(
    client: AlphornClient,
    password: string,
    signOutOthers: boolean,
    current?: PasswordProof,
): Promise<PasswordProof> {
    const proof = await proveNewPassword(password, [client.session.userId, client.me.getSnapshot().name]);
    const old = await client.account.changePassword(proof, signOutOthers, current);
    // If this fails, the previous password still opens the lock.
    if (old) await client.keyring.unlocking.moveLock(old.credentials, proof.credentials).catch(logged("passwords"));
    if (client.session.shared) await extendScreenLock(await openVault(), proof.credentials);
    await client.keyring.addCredentials(proof.credentials);
    return proof;
}

/** Asks for the password. The server checks it, because a typo would lock the keys. */
export function confirmPassword(client: AlphornClient): Promise<PasswordProof | undefined> {
    return client.reauthentication.run((auth, proof) =>
        client.sdk.deleteMultipleDevices([], (auth ?? undefined) as never).then(() => proof),
    );
}

export async function unlockWithPasswordFromNowOn(client: AlphornClient): Promise<void> {
    const proof = await confirmPassword(client);
    if (!proof) throw new CancelledError();
    await client.keyring.addCredentials(proof.credentials);
}

/**
 * Replaces the identity and the key backup, and keeps all messages. Meanwhile their keys are only on this device, so it
 * must not be a shared one. Without `setPassword`, no password unlocks from now on.
 */
export async function renewKeys(client: AlphornClient, setPassword?: () => Promise<PasswordProof>): Promise<void> {
    const { keyring, security } = client;
    await keyring.flush();
    const restored = await security.restoreKeyBackup();
    if (security.getSnapshot().backup && (typeof restored === "string" || restored.done < restored.total))
        throw new Failure("history-incomplete");
    const proof = await (setPassword ? setPassword() : confirmPassword(client));
    if (!setPassword) await storage.write(client.sdk, "password", { declined: true });
    await security.resetIdentity(proof);
    if (proof) await keyring.addCredentials(proof.credentials);
    await keyring.flush();
}

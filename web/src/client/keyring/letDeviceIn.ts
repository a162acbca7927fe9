/** Lets a waiting device in to the account, and unlocks it. */
import type { PairingLink } from "../../model/pairing.ts";
import type { AlphornClient } from "../client.ts";
import { decideWaitingDevice } from "../session/signInApi.ts";
import { sleep } from "../sdk/crypto.ts";
import { logFailure } from "../../model/failureLog.ts";

/** How long the user is kept here. The keys are also passed on later, while this page is open. */
const WAIT_MS = 20_000;
const POLL_MS = 1_000;

export async function letDeviceIn(client: AlphornClient, { code, secret }: PairingLink): Promise<void> {
    await client.devices.load();
    const known = new Set(client.devices.getSnapshot()?.map(({ id }) => id));
    const paired = secret ? client.keyring.pairing.offer(secret).then((id) => client.recognisedDevice.set(id)) : null;
    await decideWaitingDevice(client.sdk, code, true);
    if (client.security.getSnapshot().state === "unverified") return;
    if (paired) await Promise.race([paired, sleep(WAIT_MS)]);
    // A typed code has no secret, so both devices show emoji.
    else compareEmoji(client, known).catch((error: unknown) => logFailure("cannot unlock the new device", error));
}

async function compareEmoji({ devices, verifications }: AlphornClient, known: ReadonlySet<string>): Promise<void> {
    for (let waitedMs = 0; waitedMs < WAIT_MS; waitedMs += POLL_MS) {
        await sleep(POLL_MS);
        const added = devices.getSnapshot()?.find(({ id, verified }) => !known.has(id) && verified === false);
        if (added) return verifications.unlockOwnDevice(added.id);
    }
}

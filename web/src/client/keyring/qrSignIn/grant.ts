/** MSC4108 on the device that is signed in: lets the phone in, and sends it the secret keys. */
import type { AlphornClient } from "../../client.ts";
import { sleep } from "../../sdk/crypto.ts";
import { cryptoOf } from "../../sdk/internals.ts";
import type { Device } from "../../session/devices.ts";
import { decideWaitingDevice } from "../../session/signInApi.ts";
import { ChannelEnded, type Channel } from "./channel.ts";

const POLL_MS = 1_000;
const POLLS_MAX = 120;

interface Request {
    protocol: string;
    device_id: string;
    device_authorization_grant?: { verification_uri_complete?: string };
}

/** Call this only after the person has entered the channel's digits. Resolves when the phone is verified. */
export async function grantSignIn(client: AlphornClient, channel: Channel): Promise<void> {
    const refuse = async (reason: string): Promise<never> => {
        await channel.send("m.login.failure", { reason });
        throw new ChannelEnded();
    };

    const {
        protocol,
        device_id: id,
        device_authorization_grant: grant,
    } = await channel.expect<Request>("m.login.protocol");
    const code = new URLSearchParams(grant?.verification_uri_complete?.split("?")[1]).get("user_code");
    if (protocol !== "device_authorization_grant" || !code) return refuse("unsupported_protocol");
    if (await findDevice(client, id)) return refuse("device_already_exists");

    // The phone reads the history from the key backup.
    await client.keyring.flush();
    client.recognisedDevice.set(id);
    await decideWaitingDevice(client.sdk, code, true);
    await channel.send("m.login.protocol_accepted");

    await channel.expect("m.login.success");
    if (!(await becomes(client, id, Boolean))) return refuse("device_not_found");
    await channel.send("m.login.secrets", await cryptoOf(client.sdk).exportSecretsBundle!());
    if (!(await becomes(client, id, (device) => device?.verified === true))) throw new ChannelEnded();
}

async function findDevice({ devices }: AlphornClient, id: string): Promise<Device | undefined> {
    await devices.load();
    return devices.getSnapshot()?.find((one) => one.id === id);
}

async function becomes(client: AlphornClient, id: string, test: (device?: Device) => boolean): Promise<boolean> {
    for (let polls = 0; polls < POLLS_MAX; polls++) {
        if (test(await findDevice(client, id))) return true;
        await sleep(POLL_MS);
    }
    return false;
}

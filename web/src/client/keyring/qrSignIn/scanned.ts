/** MSC4108 on the phone whose camera has opened the code as a link. */
import { fromBase64 } from "../../bytes.ts";
import type { Secrets } from "../../sdk/identities.ts";
import { newDeviceId } from "../../session/oauth.ts";
import { pollForTokens, requestAuthorization } from "../../session/phoneSignIn.ts";
import { storeSession, type Session } from "../../session/session.ts";
import { isSharedComputer } from "../../session/sharedComputer.ts";
import { Channel, ChannelEnded } from "./channel.ts";

/** Anybody can send such a link, so the person has to see whose account it is before they use it. */
export interface ScannedAccount {
    userId: string;
    accept(): Promise<Session>;
}

export async function signInByScan(
    code: string,
    deviceName: string,
    showDigits: (digits: string) => void,
    signal: AbortSignal,
): Promise<ScannedAccount> {
    const deviceId = newDeviceId();
    const request = await requestAuthorization(deviceId);
    const channel = await Channel.join(fromBase64(code), signal);
    showDigits(channel.digits);

    try {
        const { verification_uri, verification_uri_complete } = request;
        await channel.send("m.login.protocol", {
            protocol: "device_authorization_grant",
            device_id: deviceId,
            device_authorization_grant: { verification_uri, verification_uri_complete },
        });
        await channel.expect("m.login.protocol_accepted");

        const granted = await pollForTokens(request, () => deviceName, signal);
        if (!granted) throw new ChannelEnded();
        await channel.send("m.login.success");

        const secrets = await channel.expect<Secrets>("m.login.secrets");
        const credentials = { masterKey: secrets.cross_signing.master_key };
        return {
            userId: granted.userId,
            accept: () => storeSession({ ...granted, shared: isSharedComputer() }, credentials),
        };
    } finally {
        channel.close();
    }
}

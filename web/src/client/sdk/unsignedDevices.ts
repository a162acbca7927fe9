/**
 * An organisation can share the keys of messages with signed devices only. The server then hides the other devices from colleagues. Their owner
 * has to see them, in order to verify them, so this leaves them out when the owner sends.
 */
import { LocalTrust, UserId } from "@matrix-org/matrix-sdk-crypto-wasm";
import type { MatrixClient } from "matrix-js-sdk";
import { request } from "../request.ts";
import { cryptoOf } from "./internals.ts";

/** How long the organisation's choice is remembered. */
const CHOICE_MS = 60_000;

export function withholdFromUnsignedDevices(client: MatrixClient): void {
    const { olmMachine } = cryptoOf(client);
    let choice = { isOn: false, until: 0 };

    const isOn = async (): Promise<boolean> => {
        if (performance.now() < choice.until) return choice.isOn;
        const found = await request<{ signed_devices_only?: boolean }>(
            client,
            "GET",
            "/organisation",
            undefined,
            undefined,
            "/_alphorn/v1",
        );
        choice = { isOn: found.signed_devices_only === true, until: performance.now() + CHOICE_MS };
        return choice.isOn;
    };

    const share = olmMachine.shareRoomKey.bind(olmMachine);
    olmMachine.shareRoomKey = async (...given) => {
        const own = await olmMachine.getUserDevices(new UserId(client.getSafeUserId()));
        for (const device of own.devices()) {
            const isTrusted = device.deviceId.toString() === client.getDeviceId() || device.isCrossSignedByOwner();
            const isLeftOut = !isTrusted && !device.isLocallyTrusted() && (await isOn());
            if (isLeftOut !== device.isBlacklisted())
                await device.setLocalTrust(isLeftOut ? LocalTrust.BlackListed : LocalTrust.Unset);
        }
        return share(...given);
    };
}

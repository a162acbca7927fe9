/** What only the SDK's own crypto machine can do. */
import { DehydratedDeviceKey, DeviceId, UserId, type Device } from "@matrix-org/matrix-sdk-crypto-wasm";
import type { MatrixClient } from "matrix-js-sdk";
import { cryptoOf } from "./internals.ts";

export function findDevice(client: MatrixClient, userId: string, deviceId: string): Promise<Device | undefined> {
    return cryptoOf(client).olmMachine.getDevice(new UserId(userId), new DeviceId(deviceId));
}

/** Returns the keys of these sessions as JSON. */
export function exportRoomKeys(client: MatrixClient, sessions: { has(id: string): boolean }): Promise<string> {
    return cryptoOf(client).olmMachine.exportRoomKeys((one) => sessions.has(one.sessionId));
}

export async function createDehydratedDevice(
    client: MatrixClient,
    key: Uint8Array,
): Promise<{ id: string; upload: () => Promise<void> }> {
    const { olmMachine, outgoingRequestProcessor } = cryptoOf(client);
    const device = await olmMachine.dehydratedDevices().create();
    const request = await device.keysForUpload("Dehydrated device", DehydratedDeviceKey.createKeyFromArray(key));
    const { device_id: id } = JSON.parse(request.body) as { device_id: string };
    return { id, upload: () => outgoingRequestProcessor.makeOutgoingRequest(request) };
}

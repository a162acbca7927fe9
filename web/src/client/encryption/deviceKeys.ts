/**
 * Restores the identity keys of this device on a server that was restored from an older backup. The SDK uploads them
 * only once, and without them nobody encrypts for this device.
 */
import type { CryptoApi } from "matrix-js-sdk/lib/crypto-api/index.js";
import { internalsOf } from "../sdk/internals.ts";

/** `device_keys` of `POST /keys/upload` and `/keys/query` (Client-Server API, "Key management API"). */
export interface DeviceKeys {
    user_id: string;
    device_id: string;
    algorithms: string[];
    keys: Record<string, string>;
    signatures: Record<string, Record<string, string>>;
}

const ALGORITHMS = ["m.olm.v1.curve25519-aes-sha2", "m.megolm.v1.aes-sha2"];

/** Returns true if the server lists these keys with the signature of the device. Others ignore unsigned keys. */
export function serverHasKeys(
    listed: Partial<DeviceKeys> | undefined,
    own: Pick<DeviceKeys, "user_id" | "device_id" | "keys">,
): boolean {
    const signed = listed?.signatures?.[own.user_id]?.[`ed25519:${own.device_id}`] !== undefined;
    return signed && Object.entries(own.keys).every(([id, key]) => listed?.keys?.[id] === key);
}

/**
 * Uploads the identity keys of this device unless the server has them, and returns true if it did. `listed` is the
 * current response to `/keys/query`. The cross-signing signature is lost as well, and has to be renewed afterwards. The
 * SDK uploads one-time keys when a sync response reports that there are none.
 */
export async function restoreDeviceKeys(
    crypto: CryptoApi,
    { userId, deviceId }: { userId: string; deviceId: string },
    listed: Partial<DeviceKeys> | undefined,
    upload: (keys: DeviceKeys) => Promise<unknown>,
): Promise<boolean> {
    const { curve25519, ed25519 } = await crypto.getOwnDeviceKeys();
    const own = {
        user_id: userId,
        device_id: deviceId,
        algorithms: ALGORITHMS,
        keys: { [`curve25519:${deviceId}`]: curve25519, [`ed25519:${deviceId}`]: ed25519 },
    };
    if (serverHasKeys(listed, own)) return false;
    const signed: DeviceKeys = { ...own, signatures: {} };
    await internalsOf(crypto).signObject(signed);
    // The SDK also signs with the master key, which is not valid for devices.
    const signature = `ed25519:${deviceId}`;
    await upload({ ...own, signatures: { [userId]: { [signature]: signed.signatures[userId]![signature]! } } });
    return true;
}

/**
 * The SDK reports changed encryption keys of the user's devices, but not devices without keys. This reads from the sync
 * responses that a device was added or removed.
 */
import type { MatrixClient } from "matrix-js-sdk";
import { syncPrototype } from "./internals.ts";

const listeners = new WeakMap<MatrixClient, () => void>();
let installed = false;

/** Calls `onChange` after each sync response that reports a change of the user's own devices. */
export function watchOwnDevices(client: MatrixClient, onChange: () => void): void {
    listeners.set(client, onChange);
    if (installed) return;
    installed = true;
    const whole = syncPrototype.processSyncResponse;
    syncPrototype.processSyncResponse = async function (about, answer) {
        await whole.call(this, about, answer);
        const changed = answer.device_lists?.changed;
        if (Array.isArray(changed) && changed.includes(this.client.getUserId())) listeners.get(this.client)?.();
    };
}

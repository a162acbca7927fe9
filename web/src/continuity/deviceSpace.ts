/** Requests persistent storage, observes the free space, and makes room when the device is full. */

import { Store } from "../model/store.ts";
import { logged, logFailure } from "../model/failureLog.ts";

/** A cache that can be reduced. */
export interface Evictable {
    size(): Promise<number>;
    /** Deletes the oldest entries until at most `bytes` remain. Returns true if something was deleted. */
    shrink(bytes: number): Promise<boolean>;
}

export interface DeviceSpaceView {
    /** The browser will not delete the data by itself. */
    persisted: boolean;
    usedBytes: number;
    quotaBytes: number;
    /** Nearly full: new data may not be stored. */
    tight: boolean;
}

/** The used part of `navigator.storage`. */
export type DeviceStorage = Pick<StorageManager, "persist" | "persisted" | "estimate">;

/** Less free space counts as nearly full. */
const TIGHT_BYTES = 20 * 1024 * 1024;

export class DeviceSpace extends Store<DeviceSpaceView> {
    readonly #device: DeviceStorage | null;

    constructor(device: DeviceStorage | null) {
        super({ persisted: false, usedBytes: 0, quotaBytes: 0, tight: false });
        this.#device = device;
    }

    /** Asks the browser to keep the data. If it refuses, nothing is lost yet. */
    async requestPersistence(): Promise<void> {
        try {
            if (!(await this.#device?.persisted())) await this.#device?.persist();
        } catch (error) {
            logFailure("deviceSpace", error);
            // Some browsers refuse in private windows.
        }
        await this.refresh();
    }

    async refresh(): Promise<void> {
        try {
            const { usage = 0, quota = 0 } = (await this.#device?.estimate()) ?? {};
            const persisted = (await this.#device?.persisted()) ?? false;
            const tight = quota > 0 && quota - usage < TIGHT_BYTES;
            const old = this.getSnapshot();
            const same = old.persisted === persisted && old.usedBytes === usage && old.quotaBytes === quota;
            if (!same) this.set({ persisted, usedBytes: usage, quotaBytes: quota, tight });
        } catch (error) {
            logFailure("deviceSpace", error);
            // Then the free space is unknown.
        }
    }

    /**
     * Called when a write fails on a full device. Deletes the older half of each cache. Returns true if something was
     * deleted.
     */
    async freeSpace(...spares: (Evictable | null)[]): Promise<boolean> {
        this.set({ ...this.getSnapshot(), tight: true });
        let gone = false;
        for (const spare of spares) {
            if (spare)
                gone =
                    (await spare.shrink(Math.floor((await spare.size()) / 2)).catch(logged("deviceSpace", false))) ||
                    gone;
        }
        await this.refresh();
        return gone;
    }
}

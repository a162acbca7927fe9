/** The storage of a device, in memory. */
import type { DeviceStorage } from "../src/client/deviceStorage.ts";

export class MemoryStorage implements DeviceStorage {
    readonly entries = new Map<string, unknown>();
    /** The device is full after this number of writes. */
    writesLeft = Infinity;

    get = async <T>(name: string) => structuredClone(this.entries.get(name) ?? null) as T | null;
    getBytes = (name: string) => this.get<ArrayBuffer>(name);
    putBytes = (name: string, bytes: BufferSource) => this.put(name, bytes);
    remove = async (name: string) => void this.entries.delete(name);
    names = async () => [...this.entries.keys()];

    async put(name: string, value: unknown): Promise<void> {
        if (this.writesLeft-- <= 0) throw new DOMException("the device is full", "QuotaExceededError");
        this.entries.set(name, structuredClone(value));
    }
}

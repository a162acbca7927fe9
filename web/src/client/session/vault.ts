/**
 * Encrypted storage on this device, for the session, drafts and keys. The browser does not export the key.
 * Each value is encrypted with AES-GCM.
 */
import { type DBSchema, type IDBPDatabase, openDB } from "idb";
import { windowKey } from "./windowKey.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

const KEY_NAME = "device-key";
/** Written and deleted again to find out whether the device has free space. */
const PROBE_ENTRY = "room";

interface Sealed {
    iv: Uint8Array<ArrayBuffer>;
    bytes: ArrayBuffer;
}

interface VaultSchema extends DBSchema {
    values: { key: string; value: Sealed | CryptoKey | Uint8Array };
}

export class Vault {
    private constructor(
        private readonly database: IDBPDatabase<VaultSchema>,
        private readonly key: CryptoKey,
    ) {}

    static async open(): Promise<Vault> {
        const database = await openDB<VaultSchema>("alphorn-vault", 1, {
            upgrade: (created) => void created.createObjectStore("values"),
        });
        const stored = (await windowKey()) ?? (await database.get("values", KEY_NAME));
        if (stored instanceof CryptoKey) return new Vault(database, stored);
        const key = await crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
        const transaction = database.transaction("values", "readwrite");
        // Another tab may have created one in the meantime.
        const other = await transaction.store.get(KEY_NAME);
        if (other instanceof CryptoKey) return new Vault(database, other);
        // A full device cannot store the key, but it still has to show the sign-in page, which says so.
        transaction.done.catch(logged("vault"));
        await transaction.store.put(key, KEY_NAME);
        return new Vault(database, key);
    }

    /** Encrypts other data on this device. It cannot be exported. */
    get sealingKey(): CryptoKey {
        return this.key;
    }

    /** Null if there is no such value, or it was encrypted with another key. */
    async get<T>(name: string): Promise<T | null> {
        const plain = await this.getBytes(name);
        return plain?.byteLength ? (JSON.parse(new TextDecoder().decode(plain)) as T) : null;
    }

    async getBytes(name: string): Promise<ArrayBuffer | null> {
        const sealed = (await this.database.get("values", name)) as Sealed | undefined;
        if (!sealed) return null;
        try {
            return await crypto.subtle.decrypt({ name: "AES-GCM", iv: sealed.iv }, this.key, sealed.bytes);
        } catch (error) {
            logFailure("vault", error);
            return null;
        }
    }

    async put(name: string, value: unknown): Promise<void> {
        await this.putBytes(name, new TextEncoder().encode(JSON.stringify(value)));
    }

    async putBytes(name: string, plain: BufferSource): Promise<void> {
        const iv = crypto.getRandomValues(new Uint8Array(12));
        const bytes = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, this.key, plain);
        await this.#put(name, { iv, bytes });
    }

    async remove(name: string): Promise<void> {
        await this.database.delete("values", name);
    }

    /** Throws if the device has less free space. */
    async checkFreeSpace(bytes: number): Promise<void> {
        const filling = new Uint8Array(bytes);
        // The browser returns at most this many random bytes at once.
        for (let from = 0; from < bytes; from += 65_536) crypto.getRandomValues(filling.subarray(from, from + 65_536));
        await this.#put(PROBE_ENTRY, filling);
        await this.remove(PROBE_ENTRY);
    }

    async names(): Promise<string[]> {
        return (await this.database.getAllKeys("values")).filter((name) => name !== KEY_NAME && name !== PROBE_ENTRY);
    }

    close(): void {
        this.database.close();
    }

    /** Deletes all values and the key: other data that was encrypted with it can never be read again. */
    async destroy(): Promise<void> {
        await this.database.clear("values");
        this.database.close();
    }

    async #put(name: string, value: Sealed | Uint8Array): Promise<void> {
        try {
            await this.database.put("values", value, name);
        } catch (error) {
            // Some browsers abort the transaction on a full device without a reason.
            throw (error as Error).name === "AbortError"
                ? new DOMException("the device is full", "QuotaExceededError")
                : error;
        }
    }
}

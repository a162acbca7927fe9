/** Passes the keys of the participants to the media encryption. */
import { BaseKeyProvider, Room, type RoomOptions } from "livekit-client";
import type { Key } from "./keyExchange.ts";
import workerUrl from "./mediaEncryption.worker.ts?worker&url";

/** The same values as in Element Call. */
const OPTIONS = { ratchetWindowSize: 10, keyringSize: 256 };
/** A worker that starts later receives the newest keys of each participant. Older ones are no longer in use. */
const RECENT_KEYS_MAX = 4;

type MediaKey = [material: CryptoKey, identity: string, index: number];

/** Puts the worker into the browser's cache. Without a service worker, it can only come from the node that sent the page. */
export async function preloadKeyWorker(): Promise<void> {
    await fetch(workerUrl).then(
        (response) => response.blob(),
        () => undefined,
    );
}

class KeyProvider extends BaseKeyProvider {
    add(key: MediaKey): void {
        this.onSetEncryptionKey(...key);
    }
}

/** Encrypts and decrypts for one connection at a time. A change of node needs neither its script nor new keys. */
export class KeyWorker {
    readonly #worker = new Worker(workerUrl, { type: "module" });
    #provider: KeyProvider | null = null;

    constructor(
        /** Keys that arrived before the first connection. */
        private readonly waiting: MediaKey[],
        private readonly onStop: () => void,
    ) {}

    /** Creates a LiveKit room that takes over the worker. */
    createRoom(options: RoomOptions): Room {
        // A new room repeats the keys of its provider, and can then encrypt with an old one. So the provider is new.
        this.#provider = new KeyProvider(OPTIONS);
        const room = new Room({ ...options, encryption: { keyProvider: this.#provider, worker: this.#worker } });
        for (const key of this.waiting.splice(0)) this.#provider.add(key);
        return room;
    }

    add(key: MediaKey): void {
        if (this.#provider) this.#provider.add(key);
        else this.waiting.push(key);
    }

    stop(): void {
        this.#worker.terminate();
        this.onStop();
    }
}

/** The keys of a call. The own server and each other site have a worker. */
export class CallKeys {
    readonly #workers = new Set<KeyWorker>();
    readonly #recent = new Map<string, MediaKey[]>();

    startWorker(): KeyWorker {
        const worker: KeyWorker = new KeyWorker([...this.#recent.values()].flat(), () => this.#workers.delete(worker));
        this.#workers.add(worker);
        return worker;
    }

    stop(): void {
        for (const worker of this.#workers) worker.stop();
    }

    async use({ bytes, index }: Key, identity: string): Promise<void> {
        const material = await crypto.subtle.importKey("raw", bytes, "HKDF", false, ["deriveBits", "deriveKey"]);
        const key: MediaKey = [material, identity, index];
        this.#recent.set(identity, [...(this.#recent.get(identity) ?? []), key].slice(-RECENT_KEYS_MAX));
        for (const worker of this.#workers) worker.add(key);
    }
}

/** Passes the keys of the participants from the SDK, which exchanges them between devices, to the media encryption. */
import { MatrixRTCSessionEvent, type MatrixRTCSession } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import { BaseKeyProvider, Room, type RoomOptions } from "livekit-client";

/** The same values as in Element Call. */
const OPTIONS = { ratchetWindowSize: 10, keyringSize: 256 };

type MediaKey = [material: CryptoKey, identity: string, index: number];

class KeyProvider extends BaseKeyProvider {
    add(key: MediaKey): void {
        this.onSetEncryptionKey(...key);
    }
}

/** One worker holds the keys for the whole call, so that a change of node needs neither its script nor new keys. */
export class CallKeys {
    readonly #worker = new Worker(new URL("./mediaEncryption.worker.ts", import.meta.url), { type: "module" });
    /** Keys that arrived before the first connection. */
    readonly #waiting: MediaKey[] = [];
    #provider: KeyProvider | null = null;

    constructor(session: MatrixRTCSession) {
        session.on(MatrixRTCSessionEvent.EncryptionKeyChanged, (key, index, _member, identity) => {
            void this.#use(key, index, identity);
        });
    }

    /** Creates a LiveKit room that takes over the worker. */
    createRoom(options: RoomOptions): Room {
        // A new room repeats the keys of its provider, and can then encrypt with an old one. So the provider is new.
        this.#provider = new KeyProvider(OPTIONS);
        const room = new Room({ ...options, encryption: { keyProvider: this.#provider, worker: this.#worker } });
        for (const key of this.#waiting.splice(0)) this.#provider.add(key);
        return room;
    }

    stop(): void {
        this.#worker.terminate();
    }

    async #use(key: Uint8Array<ArrayBuffer>, index: number, identity: string): Promise<void> {
        const material = await crypto.subtle.importKey("raw", key, "HKDF", false, ["deriveBits", "deriveKey"]);
        if (this.#provider) this.#provider.add([material, identity, index]);
        else this.#waiting.push([material, identity, index]);
    }
}

/**
 * The crypto layer reads its store for each encrypted room before it knows the room. With thousands of rooms, that
 * takes longer than everything else at startup. The encryption settings of a large sync response are therefore applied
 * later: before something is encrypted for a room, and for the other rooms one after the other in the background.
 */
import type { MatrixEvent, Room } from "matrix-js-sdk";
import { idle } from "../../model/idle.ts";
import type { CryptoInternals } from "./internals.ts";
import { logFailure } from "../../model/failureLog.ts";

type Crypto = Pick<CryptoInternals, "onCryptoEvent" | "encryptEvent" | "prepareToEncrypt">;

const PAUSE_MS = 40;
const IDLE_TIMEOUT_MS = 1_000;

export class DeferredRoomEncryption {
    readonly #waiting = new Map<string, () => Promise<void>>();
    readonly #running = new Map<string, Promise<void>>();
    readonly #setUp: Crypto["onCryptoEvent"];
    #draining = false;

    constructor(crypto: Crypto) {
        this.#setUp = crypto.onCryptoEvent.bind(crypto);
        const encrypt = crypto.encryptEvent.bind(crypto);
        const prepare = crypto.prepareToEncrypt.bind(crypto);
        crypto.encryptEvent = async (event, room) => {
            await this.setUpNow(room.roomId);
            return encrypt(event, room);
        };
        crypto.prepareToEncrypt = (room) => void this.setUpNow(room.roomId).then(() => prepare(room));
    }

    add(room: Room, event: MatrixEvent): void {
        this.#waiting.set(room.roomId, () => this.#setUp(room, event));
    }

    /** Applies all pending settings of this room. */
    setUpNow(roomId: string): Promise<void> {
        const take = this.#waiting.get(roomId);
        if (!take) return this.#running.get(roomId) ?? Promise.resolve();
        this.#waiting.delete(roomId);
        const busy = take().finally(() => this.#running.delete(roomId));
        this.#running.set(roomId, busy);
        return busy;
    }

    /** Applies the pending settings of all rooms, one at a time, while `running` returns true. */
    async setUpInBackground(running: () => boolean): Promise<void> {
        if (this.#draining) return;
        this.#draining = true;
        for (;;) {
            const [roomId] = this.#waiting.keys();
            if (roomId === undefined || !running()) break;
            await this.setUpNow(roomId).catch((error: unknown) =>
                logFailure("encryption of a room is not set up", error),
            );
            await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
            // Only while the browser is idle.
            await idle(IDLE_TIMEOUT_MS);
        }
        this.#draining = false;
    }
}

const instances = new WeakMap<object, DeferredRoomEncryption>();

export function deferredEncryptionOf(crypto: object): DeferredRoomEncryption {
    let found = instances.get(crypto);
    if (!found) {
        found = new DeferredRoomEncryption(crypto as Crypto);
        instances.set(crypto, found);
    }
    return found;
}

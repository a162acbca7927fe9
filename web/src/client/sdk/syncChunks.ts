/**
 * The SDK processes a sync response in one go, which would block the page for seconds with thousands of rooms. This
 * splits large responses into chunks, with the rooms that the user has opened first, and lets the browser work in
 * between.
 */
import type { MatrixClient, MatrixEvent, Room } from "matrix-js-sdk";
import { deferredEncryptionOf, type DeferredRoomEncryption } from "./deferredRoomEncryption.ts";
import { nextChunkSize, byLastActivity, takeChunk } from "../../model/syncChunks.ts";
import { syncPrototype } from "./internals.ts";
import "./syncParts.ts";

/** Responses with fewer rooms are not split. */
const UNCHUNKED_ROOMS_MAX = 40;
const FIRST_CHUNK_SIZE = 12;

const prioritisedRooms = new WeakMap<MatrixClient, Set<string>>();
let installed = false;

/** Changes the SDK's sync class, for all clients of this page. */
export function processSyncInChunks(): void {
    if (installed) return;
    installed = true;
    const whole = syncPrototype.processSyncResponse;
    syncPrototype.processSyncResponse = async function (about, answer) {
        const joined = Object.entries(answer.rooms?.join ?? {});
        if (joined.length <= UNCHUNKED_ROOMS_MAX) return whole.call(this, about, answer);
        const left = new Map(byLastActivity(joined));
        const first = prioritisedRooms.get(this.client) ?? new Set();
        prioritisedRooms.set(this.client, first);
        const { syncOpts } = this;
        const crypto = syncOpts.cryptoCallbacks;
        const encryption = crypto && deferredEncryptionOf(crypto);
        const failed: unknown[] = [];
        let catchingUp: boolean | null = null;
        for (let size = FIRST_CHUNK_SIZE; left.size > 0 && this.running; await yieldToBrowser()) {
            const started = performance.now();
            const join = takeChunk(left, size, first);
            // The first chunk contains everything that does not belong to a room: keys decrypt the messages that
            // follow.
            const begins = catchingUp === null;
            const part = begins
                ? { ...answer, rooms: { ...answer.rooms, join } }
                : { next_batch: answer.next_batch, rooms: { join } };
            this.syncOpts = { ...syncOpts, cryptoCallbacks: encryption && cryptoForChunk(crypto, encryption, begins) };
            await whole.call(this, about, part).catch((error: unknown) => void failed.push(error));
            catchingUp ??= this.catchingUp;
            size = nextChunkSize(size, performance.now() - started);
        }
        // Later chunks contain no keys for this device, and must not report that there are none left.
        this.catchingUp = catchingUp ?? this.catchingUp;
        this.syncOpts = syncOpts;
        void encryption?.setUpInBackground(() => this.running);
        if (failed.length > 0) throw failed[0];
    };
}

/**
 * The crypto layer for a chunk. Encryption settings of rooms are applied later; changes of keys and devices are only in
 * the first chunk.
 */
function cryptoForChunk(crypto: object | undefined, encryption: DeferredRoomEncryption, first: boolean): object {
    const later = (room: Room, event: MatrixEvent): Promise<void> => Promise.resolve(encryption.add(room, event));
    const nothing = { value: () => Promise.resolve([]) };
    return Object.create(crypto ?? null, {
        onCryptoEvent: { value: later },
        ...(first ? {} : { processSyncChanges: nothing }),
    }) as object;
}

/** Processes this room in the next chunk. */
export function prioritiseRoom(client: MatrixClient, roomId: string): void {
    const rooms = prioritisedRooms.get(client) ?? new Set();
    prioritisedRooms.set(client, rooms.add(roomId));
}

/** Lets the browser render and handle input. Unlike timers, this is not throttled in hidden pages. */
export function yieldToBrowser(): Promise<void> {
    return new Promise((resolve) => {
        const { port1, port2 } = new MessageChannel();
        port1.onmessage = () => {
            port1.close();
            resolve();
        };
        port2.postMessage(null);
    });
}

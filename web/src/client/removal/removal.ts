/**
 * Removes deleted, erased, replaced and expired messages from this device, with or without a server
 * (docs/decisions/0178-the-device-removes-what-is-gone.md).
 *
 * A reported change is known to all places at once, so that they refuse late copies. Each place is then cleaned by itself, so
 * that one which fails holds up no other.
 *
 * Nothing is noted about work that is under way. The sync store is not written meanwhile, so a page that follows an interrupted
 * one receives the same changes again. Only a failure is noted: the sync goes on, and the next page drops those rooms there.
 */
import type { MessageStores } from "../../continuity/history/offlineFetch.ts";
import type { FileOwner } from "../../model/fileOwner.ts";
import { KnownChanges } from "../../model/knownChanges.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import type { SyncStore } from "../sdk/syncStore.ts";
import type { StoredValue } from "../storedValue.ts";
import { type Clean, Cleaner, roomsOf } from "./cleaner.ts";
import { RetriedWork } from "./retriedWork.ts";

/** The sync store is written as a whole. The next write for a removal waits this many times as long as the last one took. */
const WRITE_PAUSE_FACTOR = 10;
const WRITE_PAUSE_MAX_MS = 5_000;

export interface Places {
    /** These two are null on a shared computer. The sync store has to be open. */
    stores: MessageStores | null;
    syncStore: SyncStore | null;
    /** What holds decrypted files in memory. */
    inMemory: readonly { forget(isGone: (url: string, owner: FileOwner) => boolean): void }[];
    cleanPushKeys(changes: KnownChanges, droppedRooms: readonly string[]): Promise<void>;
    /** By place, the rooms in which a removal has failed. */
    failures: StoredValue<Record<string, string[]>>;
}

export class Removal {
    readonly #changes: KnownChanges;
    readonly #cleaners: Cleaner[] = [];
    /** Work that no sync has to wait for. */
    readonly #background: RetriedWork[] = [];
    #notedFailures = "{}";
    #nextWriteAt = 0;
    /** A change has arrived while the page was ending. */
    #isTooLate = false;

    constructor(
        private readonly places: Places,
        private readonly stopped: AbortSignal,
    ) {
        this.#changes = places.stores?.history.changes ?? new KnownChanges();
    }

    /** Begins with what earlier pages and versions have left. Call this before the first sync, and before `add`. */
    async start(): Promise<void> {
        const { stores, syncStore, cleanPushKeys } = this.places;
        const failures = (await this.places.failures.read()) ?? {};
        this.#notedFailures = JSON.stringify(failures);

        this.#addCleaner("memory", async (changes) => this.#cleanMemory(changes));
        this.#addCleaner("push keys", (changes) => cleanPushKeys(this.#changes, droppedIn(changes)));
        if (stores) this.#addCleaner("history", (changes) => this.#cleanHistory(stores, changes));
        if (stores) this.#addCleaner("files", (changes) => this.#cleanFiles(stores, changes));
        if (stores) this.#addBackground("earlier history", () => stores.history.cleanEarlierRows()).request();
        if (syncStore) await this.#connect(syncStore);

        for (const cleaner of this.#cleaners) {
            cleaner.failedRooms = failures[cleaner.place] ?? [];
            for (const roomId of cleaner.failedRooms) cleaner.add({ kind: "missed", roomId });
            cleaner.work.request();
        }
    }

    readonly add = (change: MessageChange): void => {
        this.#isTooLate ||= this.stopped.aborted;
        if (this.#isTooLate) return;

        this.#changes.of(change.roomId).add(change);
        for (const cleaner of this.#cleaners) cleaner.add(change);
    };

    /** Resolves when all that has been reported is removed, or has failed and waits for its next attempt. */
    settled(): Promise<void> {
        return untilIdle([...this.#cleaners.map(({ work }) => work), ...this.#background]);
    }

    #addCleaner(place: string, clean: Clean): Cleaner {
        const cleaner = new Cleaner(place, this.stopped, clean, () => this.#noteFailures());
        this.#cleaners.push(cleaner);

        return cleaner;
    }

    #addBackground(place: string, run: () => Promise<void>): RetriedWork {
        const work = new RetriedWork(`removal from ${place}`, this.stopped, run);
        this.#background.push(work);

        return work;
    }

    /** The journal is not cleaned. It loses its responses as soon as the sync store has been written with them. */
    async #connect(syncStore: SyncStore): Promise<void> {
        let writtenTo = await syncStore.getSavedSyncToken();
        const prune = this.#addBackground("journal", async () => this.places.stores?.journal.keepAfter(writtenTo));
        const write = this.#addBackground("sync store", () => this.#write(syncStore));
        const { work } = this.#addCleaner("sync store", async (changes) => {
            if (await syncStore.clean(changes)) write.request();
        });

        syncStore.hooks = {
            onResponse: () => work.request(),
            mayWrite: () => this.#untilClean(),
            onWritten: (token) => {
                writtenTo = token;
                prune.request();
            },
        };
        prune.request();
    }

    /** Returns false if the page ends before that. */
    async #untilClean(): Promise<boolean> {
        await untilIdle(
            this.#cleaners.map(({ work }) => work),
            this.stopped,
        );

        return !this.stopped.aborted || (!this.#isTooLate && this.#cleaners.every(({ isDone }) => isDone));
    }

    async #write(syncStore: SyncStore): Promise<void> {
        const pauseMs = this.#nextWriteAt - performance.now();
        if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));

        // The SDK may have written it meanwhile.
        if (this.stopped.aborted || !(await syncStore.clean([]))) return;

        await this.#untilClean();
        const started = performance.now();
        await syncStore.save(true);

        const now = performance.now();
        this.#nextWriteAt = now + Math.min((now - started) * WRITE_PAUSE_FACTOR, WRITE_PAUSE_MAX_MS);
    }

    #cleanMemory(changes: readonly MessageChange[]): void {
        const dropped = droppedIn(changes);

        for (const holder of this.places.inMemory)
            holder.forget((url, owner) => dropped.includes(owner.roomId) || this.#changes.isFileGone(url, owner));
    }

    async #cleanHistory({ history }: MessageStores, changes: readonly MessageChange[]): Promise<void> {
        await Promise.all(droppedIn(changes).map((roomId) => history.deleteRoom(roomId)));

        const idsByRoom = new Map<string, Set<string>>();
        for (const change of changes.filter((one) => "eventId" in one))
            idsByRoom.set(change.roomId, (idsByRoom.get(change.roomId) ?? new Set<string>()).add(change.eventId));
        for (const [roomId, ids] of idsByRoom) await history.clean(roomId, [...ids]);

        await history.expire(roomsOf(changes.filter(({ kind }) => kind === "expired")));
    }

    async #cleanFiles({ files }: MessageStores, changes: readonly MessageChange[]): Promise<void> {
        await Promise.all([
            ...droppedIn(changes).map((roomId) => files?.deleteRoom(roomId)),
            files?.removeGone((url, owner) => this.#changes.isFileGone(url, owner)),
        ]);
    }

    async #noteFailures(): Promise<void> {
        const failing = this.#cleaners.filter(({ failedRooms }) => failedRooms.length > 0);
        const failures = Object.fromEntries(failing.map(({ place, failedRooms }) => [place, failedRooms]));
        const text = JSON.stringify(failures);
        // A page that ends closes its stores, which is an interruption and no failure.
        if (text === this.#notedFailures || this.stopped.aborted) return;

        await this.places.failures.write(failures);
        this.#notedFailures = text;
    }
}

const droppedIn = (changes: readonly MessageChange[]): string[] =>
    roomsOf(changes.filter(({ kind }) => kind === "missed"));

async function untilIdle(works: readonly RetriedWork[], stopped?: AbortSignal): Promise<void> {
    for (let busy = works.find(isRunning); busy && !stopped?.aborted; busy = works.find(isRunning)) await busy.running;
}

const isRunning = ({ running }: RetriedWork): boolean => running !== null;

/**
 * Removes what is gone from the SDK's store of sync responses, which keeps the latest events of each room as they arrived. It
 * runs where that store does, normally in a worker.
 *
 * The store's accumulator is in memory, and is written as a whole. It also forgets events by itself, which then remain on the
 * disk: in what was last written, or in the journal of responses. So all events since the last write are watched too, and a
 * change to any of them calls for the next write.
 */
import type { SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator.js";
import { KnownChanges } from "../../model/knownChanges.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { needsServer, remainsOf, type RoomChanges, type StoredEvent } from "../../model/remains.ts";

/** Where a room of a sync response has messages. */
const EVENT_LISTS = ["io.alphorn.changes", "timeline", "msc4354_sticky"];

interface StoredRoom {
    _timeline: { event: StoredEvent; token: string | null }[];
    _stickyEvents: { event: StoredEvent }[];
    /** By type, and then by state key. */
    _currentState: Record<string, Record<string, StoredEvent> | undefined>;
}

export class StoredTimelines {
    readonly #accumulator: SyncAccumulator;
    readonly #changes = new KnownChanges();
    /** By room, the events that may be on the disk, as they are there. */
    readonly #onDisk = new Map<string, StoredEvent[]>();
    /** The rooms with events or changes that have not been compared yet. */
    readonly #unchecked = new Set<string>();
    #needsWrite = false;

    constructor(accumulator: SyncAccumulator) {
        this.#accumulator = accumulator;
        this.#watchPresentEvents();
        for (const roomId of this.#onDisk.keys()) this.#unchecked.add(roomId);

        const accumulate = accumulator.accumulate.bind(accumulator);
        accumulator.accumulate = (response, isStored) => {
            for (const [roomId, room] of Object.entries(response.rooms?.join ?? {})) {
                const parts = room as unknown as Record<string, { events?: StoredEvent[] } | undefined>;
                const events = EVENT_LISTS.flatMap((name) => parts[name]?.events ?? []);
                this.#watch(roomId, events);
            }

            accumulate(response, isStored);
        };
    }

    /** Returns true if the disk has something that is gone. */
    clean(changes: readonly MessageChange[]): boolean {
        for (const change of changes) {
            this.#changes.of(change.roomId).add(change);
            this.#unchecked.add(change.roomId);
            if (change.kind === "missed") this.#forgetRoom(change.roomId);
        }

        for (const roomId of this.#unchecked) {
            this.#cleanRoom(roomId);
            this.#unchecked.delete(roomId);
        }

        return this.#needsWrite && Boolean(this.#accumulator.getNextBatchToken());
    }

    /** Call this directly before the store is written. Returns the sync token up to which it will have everything. */
    beginWrite(): string | null {
        this.clean([]);
        this.#watchPresentEvents();
        this.#needsWrite = false;

        return this.#accumulator.getNextBatchToken();
    }

    get #rooms(): Record<string, StoredRoom | undefined> {
        return (this.#accumulator as unknown as { joinRooms: Record<string, StoredRoom> }).joinRooms;
    }

    #watch(roomId: string, events: readonly StoredEvent[]): void {
        if (events.length === 0) return;

        this.#onDisk.set(roomId, [...(this.#onDisk.get(roomId) ?? []), ...events]);
        this.#unchecked.add(roomId);
    }

    #watchPresentEvents(): void {
        this.#onDisk.clear();

        for (const [roomId, room] of Object.entries(this.#rooms)) {
            const events = [...room!._timeline, ...room!._stickyEvents].map(({ event }) => event);
            this.#onDisk.set(roomId, events);
        }
    }

    #forgetRoom(roomId: string): void {
        const room = this.#rooms[roomId];
        if (room) Object.assign(room, { _timeline: [], _stickyEvents: [] });

        this.#needsWrite = true;
    }

    #cleanRoom(roomId: string): void {
        const changes = this.#changes.forkOf(roomId);
        const onDisk = this.#onDisk.get(roomId) ?? [];
        for (const event of onDisk) changes.learn(event);

        this.#needsWrite ||= onDisk.some((event) => remainsOf(event, changes) !== event);

        const room = this.#rooms[roomId];
        if (!room) return;

        room._stickyEvents = room._stickyEvents.filter(({ event }) => remainsOf(event, changes) === event);
        for (const entry of room._timeline) entry.event = remainsOf(entry.event, changes);
        this.#dropIncomplete(room, changes);

        const members = room._currentState["m.room.member"] ?? {};
        for (const [userId, event] of Object.entries(members)) {
            members[userId] = remainsOf(event, changes);
            this.#needsWrite ||= members[userId] !== event;
        }
    }

    /** A page never asks the server for what this store has. So the timeline begins again, at the next pagination token. */
    #dropIncomplete(room: StoredRoom, changes: RoomChanges): void {
        const last = room._timeline.findLastIndex(({ event }) => needsServer(event, changes));
        if (last < 0) return;

        const start = room._timeline.findIndex(({ token }, index) => index > last && token);
        room._timeline = start < 0 ? [] : room._timeline.slice(start);
        this.#needsWrite = true;
    }
}

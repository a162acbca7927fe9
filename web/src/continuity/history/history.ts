/**
 * The message history on the device: everything that was loaded or received, without what has been deleted, replaced or has
 * expired (`eventRows.ts`). Encrypted messages remain encrypted. Rooms can therefore be scrolled back without a server.
 *
 * Each event names the one directly before it, once a sync or a page of the server has proven that. The server's pagination
 * tokens are stored with the event that follows them, so that a request with a token gets the same response as from the
 * server. Events are grouped in segments and numbered by their place there; a full store deletes whole segments.
 *
 * Version 1.1 took events with adjacent places for neighbours, which is wrong after a write that was lost. Such history is
 * still read, and marked as unproven. Each page from the server repairs the part that it covers.
 */

import { runTransaction } from "../database.ts";
import type { Event, EventRow, SegmentRow, SessionDatabase, TokenRow } from "../sessionDatabase.ts";
import { logged } from "../../model/failureLog.ts";
import { KnownChanges } from "../../model/knownChanges.ts";
import { remainsOf, type RoomChanges } from "../../model/remains.ts";
import {
    cleanFamilies,
    deleteSegment,
    eventAt,
    eventBefore,
    eventById,
    type ReadTransaction,
    rowWith,
    type StoreName,
    type WriteTransaction,
} from "./eventRows.ts";

export interface Page {
    chunk: Event[];
    state: Event[];
    start: string;
    end?: string;
    /** Events may be missing between these. */
    [UNPROVEN]?: true;
}

export const UNPROVEN = "io.alphorn.unproven";

export interface LivePart {
    events: readonly Event[];
    /** The token before them. */
    token: string | null;
    /** The id of the event directly before them; null after a gap. */
    previous: string | null;
}

interface Placement {
    neighbour: EventRow | undefined;
    side: "first" | "last";
    previous: string | null;
}

const STORES: StoreName[] = ["events", "tokens", "segments", "people", "progress"];
const BYTES_MAX = 96 * 1024 * 1024;
/** The maximum number of events in one response, even if the next token is further away. */
const CHUNK_MAX = 500;
/** What a row needs besides its event. */
const ROW_BYTES = 100;
/** A removal handles this many messages in one transaction. The page and other writes run in between. */
const REMOVAL_BATCH = 100;

export class History {
    readonly changes = new KnownChanges();
    readonly #database: SessionDatabase;
    readonly #bytesMax: number;
    readonly #now: () => number;
    #queue: Promise<unknown> = Promise.resolve();
    #bytes: number | null = null;
    /** Parts of large sync responses that have not been written yet, by room. */
    readonly #deferred = new Map<string, LivePart[]>();
    /** For the rooms in which it has been looked up: nothing that can expire is older. */
    readonly #oldest = new Map<string, number>();

    constructor(database: SessionDatabase, now: () => number, bytesMax = BYTES_MAX) {
        this.#database = database;
        this.#bytesMax = bytesMax;
        this.#now = now;
    }

    /** Stores the timeline of a room from a sync response. */
    addLive(room: string, part: LivePart): Promise<void> {
        void this.#writeDeferred(room);
        return this.#writeLive(room, part);
    }

    /** The same, but written later: by `writeNextDeferred`, or as soon as the room is read. */
    deferLive(room: string, part: LivePart): void {
        this.#deferred.set(room, [...(this.#deferred.get(room) ?? []), part]);
    }

    /** Writes the deferred events of one room. Returns false if there are none. */
    async writeNextDeferred(): Promise<boolean> {
        const [room] = this.#deferred.keys();
        if (room === undefined) return false;
        await this.#writeDeferred(room).catch(logged("history"));
        return true;
    }

    async #writeDeferred(room: string): Promise<void> {
        const parts = this.#deferred.get(room) ?? [];
        this.#deferred.delete(room);
        await Promise.allSettled(parts.map((part) => this.#writeLive(room, part)));
    }

    #writeLive(room: string, part: LivePart): Promise<void> {
        return this.#write(room, part.events, async (transaction, changes) => {
            let previous = part.previous;
            let neighbour = previous === null ? undefined : await eventById(transaction, room, previous);

            for (const [index, event] of part.events.filter(hasEventId).entries()) {
                const row = await this.#put(transaction, changes, event, { neighbour, side: "last", previous });
                if (index === 0 && part.token) await putToken(transaction, part.token, row);
                [previous, neighbour] = [row.id, row];
            }
        });
    }

    /** Stores a response to a request for older messages. */
    addOlder(room: string, from: string, page: Page): Promise<void> {
        void this.#writeDeferred(room);
        return this.#write(room, page.chunk ?? [], async (transaction, changes) => {
            const chunk = (page.chunk ?? []).filter(hasEventId);
            let neighbour = await eventAfter(transaction, room, from);
            if (!neighbour) return;

            for (const event of chunk) {
                await transaction.objectStore("events").put({ ...neighbour, previous: event.event_id as string });
                neighbour = await this.#put(transaction, changes, event, { neighbour, side: "first", previous: null });
            }

            if (page.end) await putToken(transaction, page.end, neighbour);
            else await markBeginning(transaction, neighbour);
            for (const member of page.state ?? []) await this.#putMember(transaction, room, member);
        });
    }

    /** Returns what the server would respond to this token, or null if it is not stored. */
    async readOlder(room: string, from: string, limit: number): Promise<Page | null> {
        await this.#writeDeferred(room);
        return runTransaction(this.#database, STORES, "readonly", async (transaction) => {
            let row = await eventAfter(transaction, room, from);
            const chunk: Event[] = [];
            let doubt = {};
            // Responses end at a token of the server, so that both the server and this store can continue from there.
            let page: Page | null = null;

            while (row && chunk.length < CHUNK_MAX && (page?.chunk.length ?? 0) < limit) {
                const older = await eventBefore(transaction, row);
                if (!older && (await isBeginning(transaction, row))) page = { chunk, state: [], start: from, ...doubt };
                if (!older) break;

                if (row.previous === undefined) doubt = { [UNPROVEN]: true };
                chunk.push(older.event);
                const end = await tokenAt(transaction, room, older);
                if (end) page = { chunk: [...chunk], state: [], start: from, end, ...doubt };
                row = older;
            }

            return page && { ...page, state: await memberEvents(transaction, room, page.chunk) };
        });
    }

    /** Applies to these messages what `changes` knows of them. */
    async clean(room: string, ids: readonly string[]): Promise<void> {
        for (let from = 0; from < ids.length; from += REMOVAL_BATCH) {
            const batch = ids.slice(from, from + REMOVAL_BATCH);
            await this.#enqueue((transaction) => this.#clean(transaction, this.changes.forkOf(room), batch));
        }
    }

    /** Removes the messages that have expired according to `changes`. Reads nothing while it is known that there are none. */
    async expire(rooms: readonly string[]): Promise<void> {
        const isDue = (room: string): boolean =>
            (this.#oldest.get(room) ?? -Infinity) < (this.changes.of(room).expiredBefore ?? -Infinity);

        await this.#queue;
        for (let due = rooms.filter(isDue); due.length > 0; due = due.filter(isDue)) {
            const batch = due.slice(0, REMOVAL_BATCH);
            await this.#enqueue((transaction) => this.#expireSome(transaction, batch));
        }
    }

    /** Indexes and cleans the rows that version 1.2 has written. It continues where an earlier page has stopped. */
    async cleanEarlierRows(): Promise<void> {
        while (await this.#database.get("progress", "events")) {
            const { cleanSomeEarlierRows } = await import("./earlierRows.ts");
            await this.#enqueue(async (transaction) => {
                const growth = await cleanSomeEarlierRows(transaction, this.changes, REMOVAL_BATCH);
                if (this.#bytes !== null) this.#bytes += growth;
                this.#oldest.clear();
            });
        }
    }

    /** The stored bytes. */
    async size(): Promise<number> {
        const rows = await this.#database.getAll("segments");
        return rows.reduce((sum, row) => sum + row.bytes, 0);
    }

    /** Deletes the least recently used segments until at most `bytes` remain. Returns true if something was deleted. */
    async shrink(bytes: number): Promise<boolean> {
        const rows = await this.#database.getAll("segments");
        let total = rows.reduce((sum, row) => sum + row.bytes, 0);
        let gone = false;
        for (const row of rows.sort((a, b) => a.usedAt - b.usedAt)) {
            if (total <= bytes) break;
            await runTransaction(this.#database, STORES, "readwrite", (transaction) => deleteSegment(transaction, row));
            total -= row.bytes;
            gone = true;
        }
        this.#bytes = total;
        return gone;
    }

    /** Called when a room was left, or when its messages have to disappear. */
    async deleteRoom(room: string): Promise<void> {
        this.#deferred.delete(room);

        await this.#enqueue(async (transaction) => {
            for (const name of ["events", "tokens", "segments", "people"] as const)
                await transaction.objectStore(name).delete(roomRange(room));
            this.#bytes = null;
        });
    }

    /** Notes the oldest time of each of these rooms, and cleans one batch of expired messages. */
    async #expireSome(transaction: WriteTransaction, rooms: readonly string[]): Promise<void> {
        const byTime = transaction.objectStore("events").index("at");
        const cursors = await Promise.all(rooms.map((room) => byTime.openKeyCursor(roomRange(room))));
        for (const [index, room] of rooms.entries()) this.#oldest.set(room, cursors[index]?.key[1] ?? Infinity);

        let budget = REMOVAL_BATCH;
        for (const room of rooms) {
            const changes = this.changes.forkOf(room);
            const before = changes.expiredBefore ?? -Infinity;
            if (budget <= 0 || this.#oldest.get(room)! >= before) continue;

            const rows = await byTime.getAll(IDBKeyRange.bound([room], [room, before], false, true), budget);
            const ids = rows.map(({ id }) => id);
            await this.#clean(transaction, changes, ids);
            budget -= ids.length;
        }
    }

    async #clean(transaction: WriteTransaction, changes: RoomChanges, ids: readonly string[]): Promise<void> {
        const growth = await cleanFamilies(transaction, changes, ids);
        if (this.#bytes !== null) this.#bytes += growth;
    }

    /** Runs `work`, which stores `events`. What these delete or replace is removed in the same transaction. */
    #write(
        room: string,
        events: readonly Event[],
        work: (transaction: WriteTransaction, changes: RoomChanges) => Promise<void>,
    ): Promise<void> {
        return this.#enqueue(async (transaction) => {
            const changes = this.changes.forkOf(room);
            for (const event of events) changes.learn(event);

            await work(transaction, changes);
            await this.#clean(transaction, changes, changes.subjects);
        });
    }

    /** Stores an event, beside its neighbour if that is at this side of its segment. A known event stays where it is. */
    async #put(transaction: WriteTransaction, changes: RoomChanges, sent: Event, where: Placement): Promise<EventRow> {
        const { neighbour, side, previous } = where;
        const [room, id] = [changes.roomId, sent.event_id as string];
        const known = await eventById(transaction, room, id);
        // A sync may be replayed from the journal, and a page may come from a node that is behind.
        if (known) changes.learn(known.event);

        const event = remainsOf(known && side === "last" ? known.event : sent, changes);
        const segments = transaction.objectStore("segments");

        let row: EventRow;
        if (known) {
            row = rowWith({ ...known, ...(previous ? { previous } : {}) }, event);
        } else {
            const beside = neighbour && (await segments.get([room, neighbour.segment]));
            const segment = beside && beside[side] === neighbour.place ? beside : await newSegment(transaction, room);
            const bytes = JSON.stringify(event).length + ROW_BYTES;

            if (segment === beside) segment[side] += side === "last" ? 1 : -1;
            await segments.put({ ...segment, bytes: segment.bytes + bytes, usedAt: this.#now() });
            if (this.#bytes !== null) this.#bytes += bytes;
            row = rowWith({ room, segment: segment.segment, place: segment[side], id, previous }, event);
        }

        await transaction.objectStore("events").put(row);
        const oldest = this.#oldest.get(room);
        if (oldest !== undefined) this.#oldest.set(room, Math.min(oldest, row.at ?? Infinity));

        return row;
    }

    async #putMember(transaction: WriteTransaction, room: string, event: Event): Promise<void> {
        if (event.type !== "m.room.member" || typeof event.state_key !== "string") return;
        await transaction.objectStore("people").put({ room, user: event.state_key, event });
    }

    /** Writes are processed one after the other. Afterwards the size is limited. */
    #enqueue(work: (transaction: WriteTransaction) => Promise<void>): Promise<void> {
        const turn = this.#queue.then(async () => {
            await runTransaction(this.#database, STORES, "readwrite", work);
            this.#bytes ??= await this.size();
            if (this.#bytes > this.#bytesMax) await this.shrink(this.#bytesMax * 0.8);
        });
        this.#queue = turn.catch(logged("history"));
        return turn;
    }
}

function hasEventId(event: Event): boolean {
    return typeof event.event_id === "string";
}

function roomRange(room: string): IDBKeyRange {
    return IDBKeyRange.bound([room], [room, []]);
}

async function newSegment(transaction: ReadTransaction, room: string): Promise<SegmentRow> {
    const newest = await transaction.objectStore("segments").openCursor(roomRange(room), "prev");

    return { room, segment: (newest?.value.segment ?? 0) + 1, first: 0, last: 0, before: null, bytes: 0, usedAt: 0 };
}

async function eventAfter(transaction: ReadTransaction, room: string, token: string): Promise<EventRow | undefined> {
    const at = await transaction.objectStore("tokens").get([room, token]);

    return at && eventAt(transaction, room, at.segment, at.place);
}

async function putToken(transaction: WriteTransaction, token: string, after: EventRow): Promise<void> {
    const { room, segment, place } = after;

    await transaction.objectStore("tokens").put({ room, token, segment, place } satisfies TokenRow);
}

async function markBeginning(transaction: WriteTransaction, { room, segment, place }: EventRow): Promise<void> {
    const stored = await transaction.objectStore("segments").get([room, segment]);

    if (stored?.first === place) await transaction.objectStore("segments").put({ ...stored, whole: true });
}

async function isBeginning(transaction: ReadTransaction, { room, segment, place, event }: EventRow): Promise<boolean> {
    const stored = await transaction.objectStore("segments").get([room, segment]);

    return event.type === "m.room.create" || (stored?.whole === true && stored.first === place);
}

async function tokenAt(
    transaction: ReadTransaction,
    room: string,
    at: { segment: number; place: number },
): Promise<string | null> {
    const row = await transaction.objectStore("tokens").index("place").get([room, at.segment, at.place]);
    return row?.token ?? null;
}

async function memberEvents(transaction: ReadTransaction, room: string, chunk: readonly Event[]): Promise<Event[]> {
    const users = new Set(chunk.map((event) => event.sender).filter((sender) => typeof sender === "string"));
    const found: Event[] = [];
    for (const user of users) {
        const row = await transaction.objectStore("people").get([room, user]);
        if (row) found.push(row.event);
    }
    return found;
}

/**
 * The message history on the device: everything that was loaded or received, exactly as the server sent it. Encrypted
 * messages remain encrypted. Rooms can therefore be scrolled back without a server.
 *
 * The events of a room are stored in segments without gaps, numbered by their place. The server's pagination tokens are
 * stored with the place that they refer to, so that a request with a token gets the same response as from the server.
 * When paging back reaches an older segment, the two are linked.
 */

import type { IDBPTransaction } from "idb";
import { runTransaction } from "../database.ts";
import type { Event, EventRow, SegmentRow, SessionDatabase, SessionSchema, TokenRow } from "../sessionDatabase.ts";
import { logged } from "../../model/failureLog.ts";

export interface Page {
    chunk: Event[];
    state: Event[];
    start: string;
    end?: string;
}

interface LivePart {
    events?: Event[];
    limited?: boolean;
    prev_batch?: string;
}

type StoreName = "events" | "tokens" | "segments" | "people";
type ReadTransaction = IDBPTransaction<SessionSchema, StoreName[], IDBTransactionMode>;
type WriteTransaction = IDBPTransaction<SessionSchema, StoreName[], "readwrite">;

const STORES: StoreName[] = ["events", "tokens", "segments", "people"];
const BYTES_MAX = 96 * 1024 * 1024;
/** The maximum number of events in one response, even if the next token is further away. */
const CHUNK_MAX = 500;

export class History {
    readonly #database: SessionDatabase;
    readonly #bytesMax: number;
    readonly #now: () => number;
    #queue: Promise<unknown> = Promise.resolve();
    #bytes: number | null = null;
    /** Parts of large sync responses that have not been written yet, by room. */
    readonly #deferred = new Map<string, LivePart[]>();

    constructor(database: SessionDatabase, now: () => number, bytesMax = BYTES_MAX) {
        this.#database = database;
        this.#bytesMax = bytesMax;
        this.#now = now;
    }

    /** Stores the timeline of a room from a sync response. */
    addLive(room: string, timeline: LivePart): Promise<void> {
        void this.#writeDeferred(room);
        return this.#writeLive(room, timeline);
    }

    /** The same, but written later: by `writeNextDeferred`, or as soon as the room is read. */
    deferLive(room: string, timeline: LivePart): void {
        this.#deferred.set(room, [...(this.#deferred.get(room) ?? []), timeline]);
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

    #writeLive(room: string, timeline: LivePart): Promise<void> {
        return this.#enqueue(async (transaction) => {
            const events = (timeline.events ?? []).filter(hasEventId);
            let segment = await newestSegment(transaction, room);
            const last = segment && (await eventAt(transaction, room, segment.segment, segment.last));
            const joins =
                segment && (!timeline.limited || (last && events.some((event) => event.event_id === last.id)));
            if (!segment || !joins) {
                const number = (segment?.segment ?? 0) + 1;
                segment = { room, segment: number, first: 0, last: -1, before: null, bytes: 0, usedAt: this.#now() };
            }
            let begin: number | null = null;
            for (const event of events) {
                const known = await eventById(transaction, room, event.event_id as string);
                if (known) {
                    if (known.segment === segment.segment) begin ??= known.place;
                    continue;
                }
                segment.last += 1;
                begin ??= segment.last;
                await this.#putEvent(transaction, segment, segment.last, event);
                if (event.type === "m.room.redaction") await applyRedaction(transaction, room, event);
            }
            if (timeline.prev_batch && begin !== null) {
                const token = timeline.prev_batch;
                await transaction
                    .objectStore("tokens")
                    .put({ room, token, segment: segment.segment, place: begin } satisfies TokenRow);
            }
            await transaction.objectStore("segments").put({ ...segment, usedAt: this.#now() });
        });
    }

    /** Stores a response to a request for older messages. */
    addOlder(room: string, from: string, page: Page): Promise<void> {
        void this.#writeDeferred(room);
        return this.#enqueue(async (transaction) => {
            const start = await transaction.objectStore("tokens").get([room, from]);
            if (!start) return;
            const segment = await transaction.objectStore("segments").get([room, start.segment]);
            if (!segment) return;
            let place = start.place;
            let other: EventRow | null = null;
            for (const event of (page.chunk ?? []).filter(hasEventId)) {
                const known = await eventById(transaction, room, event.event_id as string);
                if (known && known.segment !== segment.segment) {
                    other = known;
                    break;
                }
                if (known) {
                    place = known.place;
                    continue;
                }
                // Segments only grow at their beginning. Elsewhere the server must have omitted events.
                if (place !== segment.first) return;
                place -= 1;
                segment.first = place;
                await this.#putEvent(transaction, segment, place, event);
            }
            if (other) segment.before = { segment: other.segment, place: other.place + 1 };
            else if (page.end && (page.chunk ?? []).length > 0) {
                const token: TokenRow = { room, token: page.end, segment: segment.segment, place };
                await transaction.objectStore("tokens").put(token);
            } else if (!page.end && place === segment.first) segment.whole = true;
            for (const member of page.state ?? []) await this.#putMember(transaction, room, member);
            await transaction.objectStore("segments").put({ ...segment, usedAt: this.#now() });
        });
    }

    /** Returns what the server would respond to this token, or null if it is not stored. */
    async readOlder(room: string, from: string, limit: number): Promise<Page | null> {
        await this.#writeDeferred(room);
        return runTransaction(this.#database, STORES, "readonly", async (transaction) => {
            const start = await transaction.objectStore("tokens").get([room, from]);
            if (!start) return null;
            const chunk: Event[] = [];
            let at: { segment: number; place: number } | null = start;
            let end: string | undefined;
            /** The number of events before `end`. */
            let upToEnd = 0;
            let whole = false;
            while (at && chunk.length < CHUNK_MAX) {
                const row: EventRow | undefined = await eventAt(transaction, room, at.segment, at.place - 1);
                if (!row) {
                    const segment: SegmentRow | undefined = await transaction
                        .objectStore("segments")
                        .get([room, at.segment]);
                    const atFirst: boolean = segment !== undefined && segment.first === at.place;
                    whole = atFirst && (segment?.whole ?? chunk.at(-1)?.type === "m.room.create");
                    at = atFirst ? (segment?.before ?? null) : null;
                    continue;
                }
                chunk.push(row.event);
                at = { segment: at.segment, place: at.place - 1 };
                // Responses end at a token of the server, so that both the server and this store can continue from
                // there.
                const token = await tokenAt(transaction, room, at);
                if (token) {
                    end = token;
                    upToEnd = chunk.length;
                    if (chunk.length >= limit) break;
                }
            }
            const state = await memberEvents(transaction, room, chunk);
            // No `end` token: this is the beginning of the room.
            if (whole) return { chunk, state, start: from };
            // Without a token nothing could be loaded after these events, so they are omitted until the server was
            // asked.
            if (end === undefined || upToEnd === 0) return null;
            return { chunk: chunk.slice(0, upToEnd), state, start: from, end };
        });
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
            await this.#deleteSegment(row);
            total -= row.bytes;
            gone = true;
        }
        this.#bytes = total;
        return gone;
    }

    /** Called when a room was left, or when its messages have to disappear. */
    async deleteRoom(room: string): Promise<void> {
        this.#deferred.delete(room);
        const rows = await this.#database.getAll("segments", roomRange(room));
        for (const row of rows) await this.#deleteSegment(row);
        await this.#database.delete("people", roomRange(room));
    }

    async #deleteSegment({ room, segment }: SegmentRow): Promise<void> {
        await runTransaction(this.#database, STORES, "readwrite", async (transaction) => {
            const range = IDBKeyRange.bound(
                [room, segment, Number.NEGATIVE_INFINITY],
                [room, segment, Number.POSITIVE_INFINITY],
            );
            await transaction.objectStore("events").delete(range);
            await transaction.objectStore("segments").delete([room, segment]);
            const tokens = transaction.objectStore("tokens");
            for (const token of await tokens.index("place").getAll(range)) {
                await tokens.delete([token.room, token.token]);
            }
        });
    }

    async #putEvent(transaction: WriteTransaction, segment: SegmentRow, place: number, event: Event): Promise<void> {
        const { room, segment: number } = segment;
        const row: EventRow = { room, segment: number, place, id: event.event_id as string, event };
        await transaction.objectStore("events").put(row);
        const bytes = JSON.stringify(event).length + 100;
        segment.bytes += bytes;
        if (this.#bytes !== null) this.#bytes += bytes;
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

/** Also redacts the stored event. State events remain, because only the server knows which fields are preserved. */
async function applyRedaction(transaction: WriteTransaction, room: string, redaction: Event): Promise<void> {
    const content = redaction.content as { redacts?: unknown } | undefined;
    const id = redaction.redacts ?? content?.redacts;
    const row = typeof id === "string" ? await eventById(transaction, room, id) : undefined;
    if (!row || row.event.state_key !== undefined) return;
    const unsigned = { redacted_because: redaction };
    await transaction
        .objectStore("events")
        .put({ ...row, event: { ...row.event, content: {}, unsigned } } satisfies EventRow);
}

function roomRange(room: string): IDBKeyRange {
    return IDBKeyRange.bound([room], [room, []]);
}

async function newestSegment(transaction: ReadTransaction, room: string): Promise<SegmentRow | null> {
    return (await transaction.objectStore("segments").openCursor(roomRange(room), "prev"))?.value ?? null;
}

function eventAt(
    transaction: ReadTransaction,
    room: string,
    segment: number,
    place: number,
): Promise<EventRow | undefined> {
    return transaction.objectStore("events").get([room, segment, place]);
}

function eventById(transaction: ReadTransaction, room: string, id: string): Promise<EventRow | undefined> {
    return transaction.objectStore("events").index("id").get([room, id]);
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

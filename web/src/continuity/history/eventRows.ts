/**
 * Finds the rows of the stored history, and removes what is gone from them.
 *
 * A message, its edits and their redactions form a family, whose rows are found by the indexes `id` and `target`. They can
 * arrive in any order. So whenever one is written or reported, the whole family is read, and each row is replaced by what remains
 * of it. A row keeps its place and its neighbour, so the chain of the history stays whole.
 */
import type { IDBPTransaction } from "idb";
import { expiringTimeOf, remainsOf, type RoomChanges, targetOf } from "../../model/remains.ts";
import type { Event, EventRow, SegmentRow, SessionSchema } from "../sessionDatabase.ts";

export type StoreName = "events" | "tokens" | "segments" | "people" | "progress";
export type ReadTransaction = IDBPTransaction<SessionSchema, StoreName[], IDBTransactionMode>;
export type WriteTransaction = IDBPTransaction<SessionSchema, StoreName[], "readwrite">;

/** Every row that is written comes from here, so that the indexes find it. */
export function rowWith(row: Omit<EventRow, "event">, event: Event): EventRow {
    return { ...row, event, at: expiringTimeOf(event) ?? undefined, target: targetOf(event) ?? undefined };
}

export function eventAt(
    transaction: ReadTransaction,
    room: string,
    segment: number,
    place: number,
): Promise<EventRow | undefined> {
    return transaction.objectStore("events").get([room, segment, place]);
}

export function eventById(transaction: ReadTransaction, room: string, id: string): Promise<EventRow | undefined> {
    return transaction.objectStore("events").index("id").get([room, id]);
}

export async function eventBefore(transaction: ReadTransaction, row: EventRow): Promise<EventRow | undefined> {
    const { room, segment, place, previous } = row;
    if (previous !== undefined) return previous === null ? undefined : eventById(transaction, room, previous);

    const stored = await transaction.objectStore("segments").get([room, segment]);
    const at = stored?.first === place ? stored.before : { segment, place };

    return at ? eventAt(transaction, room, at.segment, at.place - 1) : undefined;
}

export async function deleteSegment(transaction: WriteTransaction, { room, segment }: SegmentRow): Promise<void> {
    const range = IDBKeyRange.bound([room, segment, -Infinity], [room, segment, Infinity]);
    await transaction.objectStore("events").delete(range);
    await transaction.objectStore("segments").delete([room, segment]);

    const tokens = transaction.objectStore("tokens");
    for (const token of await tokens.index("place").getAll(range)) await tokens.delete([token.room, token.token]);
}

/** Cleans the families of the events with these ids. `changes` learns from them. Returns how many bytes that has added. */
export async function cleanFamilies(
    transaction: WriteTransaction,
    changes: RoomChanges,
    ids: readonly string[],
): Promise<number> {
    const rows = await readFamilies(transaction, changes.roomId, ids);
    for (const { event } of rows) changes.learn(event);

    const growth = new Map<number, number>();
    const cleaned: EventRow[] = [];
    for (const row of rows) {
        const event = remainsOf(row.event, changes);
        if (event === row.event) continue;

        const bytes = JSON.stringify(event).length - JSON.stringify(row.event).length;
        growth.set(row.segment, (growth.get(row.segment) ?? 0) + bytes);
        cleaned.push(rowWith(row, event));
    }
    await Promise.all(cleaned.map((row) => transaction.objectStore("events").put(row)));

    const segments = transaction.objectStore("segments");
    for (const [number, bytes] of growth) {
        const segment = await segments.get([changes.roomId, number]);
        if (segment) await segments.put({ ...segment, bytes: Math.max(0, segment.bytes + bytes) });
    }

    return [...growth.values()].reduce((sum, bytes) => sum + bytes, 0);
}

async function readFamilies(transaction: ReadTransaction, room: string, ids: readonly string[]): Promise<EventRow[]> {
    const indexes = (["id", "target"] as const).map((name) => transaction.objectStore("events").index(name));
    const asked = new Set<string>();
    const found = new Map<string, EventRow>();

    for (let next = new Set(ids); next.size > 0;) {
        for (const id of next) asked.add(id);
        const reads = [...next].flatMap((id) => indexes.map((index) => index.getAll([room, id])));
        const rows = (await Promise.all(reads)).flat();

        for (const row of rows) found.set(`${row.segment} ${row.place}`, row);
        next = new Set(rows.flatMap(({ id, event }) => [id, targetOf(event) ?? id]).filter((id) => !asked.has(id)));
    }

    return [...found.values()];
}

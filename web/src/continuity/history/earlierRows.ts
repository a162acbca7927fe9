/** Brings the history that version 1.2 has stored into the present form, one batch at a time. */
import type { KnownChanges } from "../../model/knownChanges.ts";
import { remainsOf } from "../../model/remains.ts";
import type { SegmentRow } from "../sessionDatabase.ts";
import { cleanFamilies, deleteSegment, eventAt, eventBefore, rowWith, type WriteTransaction } from "./eventRows.ts";

/** Indexes and cleans the next `count` rows, and notes the progress. Returns how many bytes that has added. */
export async function cleanSomeEarlierRows(
    transaction: WriteTransaction,
    known: KnownChanges,
    count: number,
): Promise<number> {
    const [events, progress] = [transaction.objectStore("events"), transaction.objectStore("progress")];
    const { after } = (await progress.get("events")) ?? {};
    if (after === undefined) return 0;

    let growth = after === null ? -(await deleteBehindGaps(transaction)) : 0;

    const rows = await events.getAll(after && IDBKeyRange.lowerBound(after, true), count);
    await Promise.all(rows.map((row) => events.put(rowWith(row, row.event))));

    for (const room of new Set(rows.map((row) => row.room))) {
        const own = rows.filter((row) => row.room === room);
        const changes = known.forkOf(room);
        for (const { event } of own) changes.learn(event);

        const outdated = own.filter(({ event }) => remainsOf(event, changes) !== event).map(({ id }) => id);
        growth += await cleanFamilies(transaction, changes, [...changes.subjects, ...outdated]);
    }

    const last = rows.at(-1);
    if (last) await progress.put({ after: [last.room, last.segment, last.place] }, "events");
    else await progress.delete("events");

    return growth;
}

/**
 * That version did not learn what was deleted or edited in a gap. Nobody can scroll across one without the server, which then
 * sends what lies behind it again. Returns the deleted bytes.
 */
async function deleteBehindGaps(transaction: WriteTransaction): Promise<number> {
    const byRoom = new Map<string, SegmentRow[]>();
    for (const segment of await transaction.objectStore("segments").getAll())
        byRoom.set(segment.room, [...(byRoom.get(segment.room) ?? []), segment]);

    let bytes = 0;
    for (const segments of byRoom.values()) {
        if (segments.length === 1) continue;

        const reachable = await reachableOf(transaction, segments);
        for (const segment of segments.filter((one) => !reachable.has(one))) {
            await deleteSegment(transaction, segment);
            bytes += segment.bytes;
        }
    }

    return bytes;
}

/** `segments` are those of one room, in the order of their creation. */
async function reachableOf(transaction: WriteTransaction, segments: readonly SegmentRow[]): Promise<Set<SegmentRow>> {
    const ends = await Promise.all(
        segments.map(({ room, segment, last }) => eventAt(transaction, room, segment, last)),
    );
    const times = ends.map((row) => Number(row?.event.origin_server_ts) || 0);

    // The room's end is in the segment with the latest time or, if another server's clock was wrong, in the latest one.
    const reachable = new Set([segments[times.lastIndexOf(Math.max(...times))]!, segments.at(-1)!]);

    for (const { room, segment, first } of reachable) {
        const start = await eventAt(transaction, room, segment, first);
        const before = start && (await eventBefore(transaction, start));
        const older = segments.find((one) => one.segment === before?.segment);
        if (older) reachable.add(older);
    }

    return reachable;
}

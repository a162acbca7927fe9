/** Who has read which message. A read mark never claims that somebody has read what they could not decrypt. */
import { ReceiptType, type MatrixClient, type MatrixEvent, type Room, type Thread } from "matrix-js-sdk";
import type { Readable } from "../../model/store.ts";
import { latestEvents } from "../events/latestEvents.ts";
import type { ReadMarks } from "./readMarks.ts";

const EVENTS_MAX = 400;

/** What other members have said about the keys that they lack. */
export interface MissingKeyReports extends Readable<unknown> {
    /** `locked`: they said so on a locked device, so they may have read the message on another one. */
    unableToRead(event: MatrixEvent): { userId: string; locked: boolean }[];
}

export interface Readership {
    readers: string[];
    unable: string[];
}

/** The readership of those among the newest events that `wanted` selects. The most recent readers come first. */
export function readerships(
    room: Room,
    events: readonly MatrixEvent[],
    reports: MissingKeyReports,
    wanted: (event: MatrixEvent) => boolean,
): Map<MatrixEvent, Readership> {
    const found = new Map<MatrixEvent, Readership>();
    if (!events.some(wanted)) return found;

    const readers = new Set<string>();
    /** Those who have written something later, by the event that they have really read. */
    const authors = new Map<string | undefined, string[]>();
    const seen = new Set([room.myUserId]);
    /** The number of readers of each later event. */
    const counts = new Map<string | undefined, number>();
    for (const event of latestEvents(events, EVENTS_MAX)) {
        const thread = event.threadRootId ? room.getThread(event.threadRootId) : null;
        const receipts = [...room.getReceiptsForEvent(event), ...(thread?.getReceiptsForEvent(event) ?? [])];
        const author = event.isState() ? [] : [event.getSender()!];
        for (const userId of [...receipts.map((receipt) => receipt.userId), ...author]) {
            if (seen.has(userId)) continue;
            seen.add(userId);
            // The SDK assumes that authors have read everything before their message, but they may lack keys.
            const source = thread && !event.isThreadRoot ? thread : room;
            const read = room.hasEncryptionStateEvent() ? sentReceipt(source, userId) : event.getId();
            if (!authors.has(read)) authors.set(read, []);
            authors.get(read)!.push(userId);
        }
        for (const userId of authors.get(event.getId()) ?? []) readers.add(userId);
        counts.set(event.getId(), readers.size);
        if (!wanted(event)) continue;
        // Those who have read only an earlier version do not count.
        const current = [...readers].slice(0, counts.get(event.replacingEventId()));
        const reported = reports.unableToRead(event).filter(({ userId, locked }) => !locked || !readers.has(userId));
        const unable = [...new Set(reported.map(({ userId }) => userId))];
        const isReader = (userId: string): boolean => userId !== event.getSender() && !unable.includes(userId);
        found.set(event, { readers: current.filter(isReader), unable });
    }
    return found;
}

/** The event of the latest public receipt that a user has sent. */
function sentReceipt(source: Room | Thread, userId: string): string | undefined {
    return source.getReadReceiptForUserId(userId, true, ReceiptType.Read)?.eventId;
}

/**
 * Marks events as read. A receipt covers everything before it, so the one that others see stops before a message that
 * `isUnreadable` selects.
 */
export async function sendReceipts(
    client: MatrixClient,
    marks: ReadMarks,
    source: Room | Thread,
    events: readonly MatrixEvent[],
    isUnreadable: (event: MatrixEvent) => boolean,
): Promise<void> {
    const send = (event: MatrixEvent, type: ReceiptType): void =>
        marks.set(`${"id" in source ? source.id : source.roomId} ${type}`, {
            eventId: event.getId()!,
            send: () => client.sendReadReceipt(event, type),
        });

    const me = client.getSafeUserId();
    const sent = sentReceipt(source, me);
    const unread = events.slice(events.findIndex((event) => event.getId() === sent) + 1);
    await Promise.all(unread.map((event) => client.decryptEventIfNeeded(event)));
    const stop = unread.findIndex((event) => event.getSender() !== me && isUnreadable(event));
    const read = stop === -1 ? unread : unread.slice(0, stop);
    if (read.some((event) => event.getSender() !== me)) send(read.at(-1)!, ReceiptType.Read);
    const newest = unread.at(-1);
    const seen = source.getReadReceiptForUserId(me, true, ReceiptType.ReadPrivate)?.eventId;
    if (newest && stop !== -1 && seen !== newest.getId()) send(newest, ReceiptType.ReadPrivate);
}

/** Who has read which message. A read mark never claims that somebody has read what they could not decrypt. */
import type { MatrixEvent } from "matrix-js-sdk";
import type { Readable } from "../../model/store.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import { latestEvents } from "../events/latestEvents.ts";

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

/** The readership of the newest events of a scope that `wanted` selects, by id. The most recent readers come first. */
export function readerships(
    { room, receipts }: Pick<RoomHistory, "room" | "receipts">,
    scope: string,
    events: readonly HeldEvent[],
    reports: MissingKeyReports,
    wanted: (held: HeldEvent) => boolean,
): Map<string, Readership> {
    const found = new Map<string, Readership>();
    if (!events.some(wanted)) return found;

    const readersAt = receipts.readersIn(scope);
    // Authors have read everything before their message, unless they may lack keys.
    const countsAuthors = !room.hasEncryptionStateEvent();
    const readers = new Set<string>();
    /** The number of readers of each later event. */
    const counts = new Map<string | undefined, number>();
    for (const held of latestEvents(events, EVENTS_MAX)) {
        const { event, id } = held;
        for (const userId of readersAt.get(id) ?? []) readers.add(userId);
        if (countsAuthors && held.scope === scope && !event.isState() && !held.isOwn) readers.add(event.getSender()!);
        counts.set(id, readers.size);
        if (held.scope !== scope || !wanted(held)) continue;

        // Those who have read only an earlier version do not count.
        const current = [...readers].slice(0, counts.get(event.replacingEventId()));
        const reported = reports.unableToRead(event).filter(({ userId, locked }) => !locked || !readers.has(userId));
        const unable = [...new Set(reported.map(({ userId }) => userId))];
        const isReader = (userId: string): boolean => userId !== event.getSender() && !unable.includes(userId);
        found.set(id, { readers: current.filter(isReader), unable });
    }
    return found;
}

/** A person who has answered an alert has read it, so its messages in the alert chat do not count as unread. */
import type { MatrixEvent } from "matrix-js-sdk";
import { MAIN, ReadPositions } from "../../model/history/unread.ts";
import type { RoomHistory } from "../history/roomHistory.ts";

/** The alert that a message of the alert service is about, and the kind of the message. */
export const subjectOf = (event: MatrixEvent): { id?: string; notice?: string } =>
    event.getContent()["io.alphorn.alert"] ?? {};

/**
 * The last message that answers have dealt with. A receipt covers everything before it, so it stops before any other
 * message, and there is none after a gap: that may hide an alert not yet seen.
 */
export function lastAnswered({ news, receipts }: Pick<RoomHistory, "news" | "receipts">): string | undefined {
    const { events, before } = news.live;
    const read = new ReadPositions(events, receipts.own).of(MAIN);
    if (read === -1 && before !== null) return undefined;

    const unread = events.slice(read + 1).filter((held) => held.event.getType() === "m.room.message" && !held.isOwn);
    const subjects = unread.map(({ event }) => subjectOf(event));
    const answered = new Set(subjects.filter(({ notice }) => notice === "confirmation").map(({ id }) => id));
    const stop = subjects.findIndex(
        ({ id, notice }) => !answered.has(id) || (notice !== "alert" && notice !== "confirmation"),
    );

    return (stop === -1 ? unread : unread.slice(0, stop)).at(-1)?.id;
}

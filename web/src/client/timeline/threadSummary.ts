/** The line below the first message of a thread. */
import type { MessageItem, ThreadSummary } from "../../model/timeline.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import type { RoomUnread } from "../history/unread.ts";
import { personOf } from "../events/eventToItem.ts";

const PEOPLE_MAX = 3;

/**
 * `item.thread` is what the server said when it sent the message. `isWhole`: the message is in the live stretch, so the
 * client has all replies.
 */
export function threadSummary(
    history: RoomHistory,
    unread: RoomUnread,
    item: MessageItem,
    isWhole: boolean,
): ThreadSummary | null {
    const id = item.eventId ?? "";
    const replies = history.held.repliesTo(id);
    const bundled = isWhole ? null : item.thread;
    if (replies.length === 0 && !bundled) return null;

    const later = replies.filter((reply) => reply.at > (bundled?.lastAt ?? Infinity));
    const senders = new Set(replies.toReversed().map(({ event }) => event.getSender()!));
    const people = [...senders].slice(0, PEOPLE_MAX).map((sender) => personOf(history.room, sender));

    return {
        count: Math.max(replies.length, (bundled?.count ?? 0) + later.length),
        lastAt: Math.max(replies.at(-1)?.at ?? 0, bundled?.lastAt ?? 0),
        people: people.length > 0 ? people.reverse() : bundled!.people,
        unread: unread.counts.get(id) ?? 0,
        mentionsMe: unread.mentions.some(({ root }) => root === id),
    };
}

/** A person who has answered an alert has read it, so its messages in the alert chat do not count as unread. */
import { EventType, MsgType, type MatrixEvent, type Room } from "matrix-js-sdk";

/** The alert that a message of the alert service is about, and the kind of the message. */
export const subjectOf = (event: MatrixEvent): { id?: string; notice?: string } =>
    event.getContent()["io.alphorn.alert"] ?? {};

/** A receipt covers everything before it, so it stops before any other message: that may be an alert not yet seen. */
export async function markAnsweredRead(room: Room): Promise<void> {
    const events = room.getLiveTimeline().getEvents();
    const readId = room.getEventReadUpTo(room.myUserId, true);
    const unread = events
        .slice(events.findIndex((event) => event.getId() === readId) + 1)
        .filter((event) => event.getType() === EventType.RoomMessage && event.getSender() !== room.myUserId);
    const counted = unread.filter((event) => event.getContent().msgtype === MsgType.Text);
    const areAllLoaded = room.getUnreadNotificationCount() <= counted.length;
    const confirmations = unread.map(subjectOf).filter(({ notice }) => notice === "confirmation");
    const answered = new Set(confirmations.map(({ id }) => id));
    const stop = unread
        .map(subjectOf)
        .findIndex(({ id, notice }) => !answered.has(id) || (notice !== "alert" && notice !== "confirmation"));
    const last = (stop === -1 ? unread : unread.slice(0, stop)).at(-1);
    if (last && areAllLoaded) await room.client.sendReadReceipt(last);
}

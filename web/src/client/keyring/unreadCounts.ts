/** The SDK counts an unread message at each attempt to decrypt it, so one whose key arrives later would count twice. */
import { MatrixEventEvent, NotificationCountType, type MatrixClient, type MatrixEvent } from "matrix-js-sdk";

export function countUnreadMessagesOnce(client: MatrixClient): void {
    for (const type of [NotificationCountType.Total, NotificationCountType.Highlight]) {
        const counted = new WeakSet<MatrixEvent>();
        const countOf = (event: MatrixEvent): number =>
            client.getRoom(event.getRoomId())?.getUnreadCountForEventContext(type, event) ?? 0;
        let before = 0;
        client.prependListener(MatrixEventEvent.Decrypted, (event) => {
            before = countOf(event);
        });
        client.on(MatrixEventEvent.Decrypted, (event) => {
            if (countOf(event) <= before) return;
            const room = client.getRoom(event.getRoomId());
            if (!counted.has(event)) counted.add(event);
            else if (event.threadRootId && !event.isThreadRoot)
                room?.setThreadUnreadNotificationCount(event.threadRootId, type, before);
            else room?.setUnreadNotificationCount(type, before);
        });
    }
}

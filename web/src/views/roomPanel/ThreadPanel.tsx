/** A thread with its own message field. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Composer } from "../composer/Composer.tsx";
import { RoomIdContext } from "../state/RoomIdContext.ts";
import { TimelineScroll } from "../timeline/TimelineScroll.tsx";

export function ThreadPanel({ roomId, root }: { roomId: string; root: string }) {
    const client = useClient();
    const rooms = useStore(client.rooms);
    const room = rooms.find((one) => one.id === roomId);
    const timeline = client.timeline(roomId, root);
    useEffect(() => timeline.onRoomOpened(), [timeline]);
    if (!room) return null;
    return (
        <RoomIdContext value={roomId}>
            <TimelineScroll timeline={timeline} room={room} thread />
            <Composer key={root} room={room} timeline={timeline} />
        </RoomIdContext>
    );
}

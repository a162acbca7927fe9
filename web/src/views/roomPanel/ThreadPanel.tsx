/** A thread with its own message field. */
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Composer } from "../composer/Composer.tsx";
import { router } from "../router.ts";
import { RoomIdContext } from "../state/RoomIdContext.ts";
import { TimelineScroll } from "../timeline/TimelineScroll.tsx";

export function ThreadPanel({ roomId, root }: { roomId: string; root: string }) {
    const client = useClient();
    const rooms = useStore(client.rooms);
    const room = rooms.find((one) => one.id === roomId);
    const timeline = client.timeline(roomId, root);
    const route = useStore(router);
    if (!room) return null;
    return (
        <RoomIdContext value={roomId}>
            <TimelineScroll
                key={`list ${root}`}
                timeline={timeline}
                room={room}
                event={route.page === "chats" ? route.event : undefined}
            />
            <Composer key={root} room={room} timeline={timeline} />
        </RoomIdContext>
    );
}

/** Confirms leaving a room that is not open. */
import { useMemo } from "react";
import { RoomDetailsStore } from "../../client/rooms/roomDetails.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { LeaveDialog } from "./LeaveDialog.tsx";

export default function LeaveFromList({ roomId, onClose }: { roomId: string; onClose: () => void }) {
    const client = useClient();
    const room = useStore(useMemo(() => new RoomDetailsStore(client.sdk, roomId), [client, roomId]));
    return room && <LeaveDialog room={room} onClose={onClose} />;
}

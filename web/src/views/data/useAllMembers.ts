import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";

/** Loads all members, also of a large room, and renders the view again when they change. The result changes with them. */
export function useAllMembers(roomId: string, isNeeded = true): unknown {
    const timeline = useClient().timeline(roomId);
    const snapshot = useStore(timeline);

    useEffect(() => {
        if (isNeeded) timeline.loadMembers();
    }, [timeline, isNeeded]);

    return snapshot;
}

/** While the cluster accepts no writes, alerts use the emergency journal of a node, and no chat message announces them. */
import { useEffect } from "react";
import { useConnectionStatus } from "../state/connection.ts";
import { useInboxStore } from "../data/useAlerts.ts";

export function useIsOutage(): boolean {
    const { state } = useConnectionStatus();
    return state === "paused" || state === "site";
}

/** Asks for new alerts regularly during an outage. */
export function usePollingInOutage(): void {
    const inbox = useInboxStore();
    const isOutage = useIsOutage();
    useEffect(() => inbox.setPolling(isOutage), [inbox, isOutage]);
}

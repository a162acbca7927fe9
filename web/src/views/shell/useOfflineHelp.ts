/** When the help for outages is loaded and shown. */
import { useEffect, useState } from "react";
import { useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { logged } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";
import { lazy } from "../lazy.tsx";
import { useConnectionStatus } from "../state/connection.ts";
import { organisation } from "./organisationStore.ts";

export const OfflineHelp = lazy(() => import("./OfflineHelp.tsx"));

/** Opens automatically on large screens, and closes when a node answers. */
export function useOfflineHelp(): { shown: boolean; close: () => void } {
    const { state } = useConnectionStatus();
    const roomy = useMedia("(min-width: 1280px)");
    const [closed, setClosed] = useState(false);
    useEffect(() => {
        if (state !== "offline") setClosed(false);
        // Loads the emergency contacts while that is possible.
        if (state === "ok") void organisation.load();
    }, [state]);

    // A browser without a service worker could not load it during the outage.
    const isSynced = useStore(useClient().synced);
    useEffect(() => {
        if (roomy && isSynced) OfflineHelp.preload().catch(logged("useOfflineHelp"));
    }, [roomy, isSynced]);

    return { shown: roomy && state === "offline" && !closed, close: () => setClosed(true) };
}

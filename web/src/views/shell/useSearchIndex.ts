/** Starts to index messages after everything else has been loaded. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { logged } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";

const QUIET_MS = 8000;

export function useSearchIndex(): void {
    const client = useClient();
    const synced = useStore(client.synced);
    useEffect(() => {
        if (!synced) return;
        const timer = setTimeout(
            () =>
                void import("../../client/search/messageSearch.ts").then(
                    ({ messageSearchOf }) => messageSearchOf(client),
                    logged("searchIndex"),
                ),
            QUIET_MS,
        );
        return () => clearTimeout(timer);
    }, [client, synced]);
}

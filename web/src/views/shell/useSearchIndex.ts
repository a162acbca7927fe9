/** Starts to index messages after everything else has been loaded. A text that has to go does not wait for that. */
import { useEffect } from "react";
import { useStore } from "../../design/useStore.ts";
import { logged } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";

const QUIET_MS = 8000;

const load = () => import("../../client/search/messageSearch.ts");

export function useSearchIndex(): void {
    const client = useClient();
    const synced = useStore(client.synced);
    const hasChanges = useStore(client.indexBacklog);

    useEffect(() => {
        if (synced && hasChanges) load().then(({ messageSearchOf }) => messageSearchOf(client), logged("searchIndex"));
    }, [client, synced, hasChanges]);

    useEffect(() => {
        if (!synced) return;

        const read = (): void =>
            void load().then(
                ({ messageSearchOf }) => messageSearchOf(client).indexer.readRecent(),
                logged("searchIndex"),
            );
        const timer = setTimeout(read, QUIET_MS);

        return () => clearTimeout(timer);
    }, [client, synced]);
}

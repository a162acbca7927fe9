/** What this site has copied of the other sites of the organisation. */
import type { CopiedSite } from "../../client/alerts/api.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { alertsApiOf } from "./useAlerts.ts";
import { useServerData } from "./useServerData.ts";

const REFRESH_MS = 30_000;

/** A server without other sites is not asked. */
export function useCopiedSites(): CopiedSite[] {
    const hasSites = Boolean(useStore(useClient().sites)?.sites?.length);
    const { value } = useServerData(
        alertsApiOf,
        ["copied sites", hasSites],
        async (api) => (hasSites ? (await api.copiedSites()).sites : []),
        REFRESH_MS,
    );
    return value ?? [];
}

/** Whether this user is an administrator of the server. Null until the server has answered. */
import type { AlphornClient } from "../../client/client.ts";
import { fetchClasses, fetchComplianceRoles } from "../../client/compliance/status.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { loadChecker } from "../contentChecks/gate.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { useConnectionStatus } from "../state/connection.ts";

const REFRESH_INTERVAL_MS = 300_000;

export function useAdministrator(): boolean | null {
    const { actions } = useClient();
    return useStore(actions.isAdministrator);
}

/** Asks at startup, and again when the page becomes visible, because roles, classes and rules can change. */
export function useAdministratorCheck(): void {
    const isOffline = useConnectionStatus().state === "offline";

    useServerData(wholeClient, ["roles and rules", isOffline], updateRolesAndRules, REFRESH_INTERVAL_MS);
}

function updateRolesAndRules(client: AlphornClient): Promise<unknown> {
    return Promise.all([
        client.actions.checkAdministrator(),
        fetchComplianceRoles(client.sdk),
        fetchClasses(client.sdk),
        // Sending loads the checker again, and reports a failure.
        loadChecker().then(
            (loaded) => loaded.refresh(client),
            () => undefined,
        ),
    ]);
}

/** Whether this user is an administrator of the server. Null until the server has answered. */
import { useEffect } from "react";
import { fetchClasses, fetchComplianceRoles } from "../../client/compliance/status.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { loadChecker } from "../contentChecks/gate.ts";

/** The minimum time between two requests. */
const PAUSE_MS = 5000;
const REFRESH_INTERVAL_MS = 300_000;

export function useAdministrator(): boolean | null {
    const { actions } = useClient();
    return useStore(actions.isAdministrator);
}

/** Asks at startup, and again when the page becomes visible, because roles, classes and rules can change. */
export function useAdministratorCheck(): void {
    const client = useClient();
    const { actions, sdk, synced } = client;
    const ready = useStore(synced);
    useEffect(() => {
        let asked = -Infinity;
        const ask = (): void => {
            if (document.visibilityState === "hidden" || performance.now() - asked < PAUSE_MS) return;
            asked = performance.now();
            void actions.checkAdministrator();
            void fetchComplianceRoles(sdk);
            void fetchClasses(sdk);
            // Sending loads the checker again, and reports a failure.
            loadChecker().then(
                (loaded) => loaded.refresh(client),
                () => undefined,
            );
        };
        ask();
        const timer = setInterval(ask, REFRESH_INTERVAL_MS);
        addEventListener("focus", ask);
        document.addEventListener("visibilitychange", ask);
        return () => {
            clearInterval(timer);
            removeEventListener("focus", ask);
            document.removeEventListener("visibilitychange", ask);
        };
    }, [client, actions, sdk, ready]);
}

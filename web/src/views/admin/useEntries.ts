/** The entries of the administration that this user can open, and that apply to this server. */
import { useEffect } from "react";
import { complianceRoles } from "../../client/compliance/status.ts";
import { useStore } from "../../design/useStore.ts";
import { useInboxStore } from "../data/useAlerts.ts";
import { useDrills } from "../data/useDrills.ts";
import { useAdministrator } from "../shell/useAdministrator.ts";
import { entriesWith, type Entry, type Viewer } from "./entries.ts";

interface Entries {
    entries: readonly Entry[];
    /** More roles may still arrive. */
    isLoading: boolean;
}

/** The page of drills also opens by its address where it does not apply. */
export function useEntries(section: string | undefined): Entries {
    const administrator = useAdministrator();
    const roles = useStore(complianceRoles);
    const store = useInboxStore();
    const inbox = useStore(store);
    const isStale = useStore(store.isStale);
    // The roles for alerts depend on whether the user is an administrator.
    useEffect(() => {
        if (administrator === false) void store.refresh();
    }, [store, administrator]);

    const is: Record<Viewer, boolean> = {
        operator: !!roles?.operator,
        alerts: !!inbox?.can_see_setup,
        sender: !!inbox?.roles.sender,
        records: !!(roles?.records_manager || roles?.auditor),
    };
    const hasRole = Object.values(is).includes(true);
    // Without an answer of the server, the pages themselves say what is wrong.
    const seesAll = administrator ?? (!!inbox?.can_assign_roles || !hasRole);
    const drills = useDrills(seesAll || is.operator || is.alerts || is.sender);

    const entries = entriesWith(
        (tab) =>
            (seesAll || !!tab.alsoFor?.some((viewer) => is[viewer])) &&
            (tab.section !== "drills" || drills.apply || section === "drills"),
    );
    return { entries, isLoading: !inbox && !isStale };
}

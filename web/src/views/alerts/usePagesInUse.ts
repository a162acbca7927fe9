/** Which pages of alerts have something for this user. The server is only asked while the alerts are open. */
import { useEffect, useState } from "react";
import type { AlertsApi, Schemas } from "../../client/alerts/api.ts";
import { logged } from "../../model/failureLog.ts";
import { alertsApiOf, useLatest } from "../data/useAlerts.ts";
import { useCopiedSites } from "../data/useCopiedSites.ts";
import { useServerData } from "../data/useServerData.ts";

const REFRESH_MS = 30_000;
const PATIENCE_MS = 3_000;

const IS_USED = {
    incidents: async (api, { officer, planner, auditor }) =>
        officer ||
        planner ||
        auditor ||
        (await api.incidentTemplates()).templates.some((one) => one.can_open) ||
        (await hasIncidents(api, false)) ||
        (await hasIncidents(api, true)),
    oncall: async (api, { planner }) =>
        planner || api.rotas().then(({ rotas, has_calendar }) => rotas.length > 0 || has_calendar),
    problems: async (api) => (await api.problems()).problems.length > 0,
    warnings: async (api, { officer, auditor }) =>
        (officer || auditor) &&
        ((await api.capSources()).sources.length > 0 || (await api.warnings(null)).warnings.length > 0),
} satisfies Record<string, (api: AlertsApi, roles: Schemas["Roles"]) => Promise<boolean>>;

export type OptionalPage = keyof typeof IS_USED;

const PAGES = Object.keys(IS_USED) as OptionalPage[];

async function hasIncidents(api: AlertsApi, closed: boolean): Promise<boolean> {
    const { incidents, next } = await api.incidents(closed, null);

    return incidents.length > 0 || next !== null;
}

/** A page whose state cannot be loaded counts as used, so that a failure hides nothing. */
export function usePagesInUse({ roles, entries }: Schemas["Inbox"]): readonly OptionalPage[] {
    const load = async (api: AlertsApi): Promise<OptionalPage[]> => {
        const used = await Promise.all(PAGES.map((page) => IS_USED[page](api, roles).catch(logged("alerts", true))));
        return PAGES.filter((_, index) => used[index]);
    };
    // Problems and incidents begin with an alert.
    const key = ["alert pages in use", roles, entries.map(({ alert }) => alert.id).sort()] as const;
    const pages = useLatest(useServerData(alertsApiOf, key, load, REFRESH_MS).value);
    const isLate = useIsLate();
    const hasOtherRotas = useCopiedSites().some((site) => site.rotas.length > 0);

    if (!pages) return isLate ? PAGES.filter((page) => page !== "warnings" || roles.officer || roles.auditor) : [];
    return hasOtherRotas ? [...pages, "oncall"] : pages;
}

/** A server that hangs must not hide the incidents that this device has stored. */
function useIsLate(): boolean {
    const [isLate, setLate] = useState(false);
    useEffect(() => {
        const timer = setTimeout(() => setLate(true), PATIENCE_MS);
        return () => clearTimeout(timer);
    }, []);

    return isLate;
}

/** The navigation of alerts, with the open ones. It shows only what the user's roles permit. */
import {
    Archive,
    BellRing,
    CalendarClock,
    ClipboardList,
    CloudLightning,
    FileText,
    FolderOpen,
    Laptop,
    MapPin,
    Megaphone,
    Monitor,
    Phone,
    Plug,
    RadioTower,
    ServerCrash,
    Smartphone,
    Users,
    Wrench,
    type LucideIcon,
} from "lucide-react";
import type { Schemas } from "../../client/alerts/api.ts";
import { needsAnswer } from "../../client/alerts/inbox.ts";
import { fetchDrillStatus } from "../../client/drills/drills.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useConnectionStatus } from "../state/connection.ts";
import { useTranslation } from "../useTranslation.ts";
import { AlertLink } from "./AlertLink.tsx";
import { useDuties } from "../data/alertQueries.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import { ErrorLine } from "../ErrorLine.tsx";

const REFRESH_MS = 3_000;
const DUTIES_REFRESH_MS = 30_000;

export function AlertsNav({ inbox, section, item }: { inbox: Schemas["Inbox"]; section: string; item?: string }) {
    const t = useTranslation();
    const { sender, officer, auditor, planner } = inbox.roles;
    const hasBoards = sender !== null || officer || auditor;
    const isCluster = useConnectionStatus().nodes.length > 1;
    const isPlanned = useHasDrillPlan(inbox.can_see_setup && !isCluster);
    const hasDrills = isPlanned || (isCluster && (hasBoards || inbox.can_see_setup));
    const waiting = inbox.entries.filter(needsAnswer).length;
    const own = useDuties(DUTIES_REFRESH_MS);
    const handovers = own.value?.duties.filter((duty) => duty.handed_over_at).length;
    const link = (to: string, label: TranslationKey, Icon: LucideIcon, badge = 0) => (
        <Link to={{ page: "alerts", section: to }} aria-current={to === section ? "page" : undefined}>
            <Icon className="i" aria-hidden="true" />
            {t(label)}
            {badge > 0 && <span className="badge urgent end">{badge}</span>}
        </Link>
    );
    return (
        <nav className="side" aria-label={t("shell.alerts")} tabIndex={-1} data-region="list">
            <header>
                <h2>{t("shell.alerts")}</h2>
            </header>
            {sender && (
                <Link to={{ page: "alerts", section: "new" }} className="btn pri">
                    <Megaphone className="i" aria-hidden="true" />
                    {t("alerts.new")}
                </Link>
            )}
            {hasBoards && <OpenAlerts current={item} />}
            <div className="nav">
                {link("inbox", "alerts.inbox", BellRing, waiting)}
                {link("problems", "alerts.problems", Wrench, handovers)}
                {link("folder", "link.folder", FolderOpen)}
                {link("incidents", "alerts.incidents", ClipboardList)}
                {inbox.can_see_setup && link("warnings", "alerts.warnings", CloudLightning)}
                {link("oncall", "alerts.onCall", CalendarClock)}
                {link("contact", "alerts.contact", Smartphone)}
                {link("computers", "alerts.computers", Laptop)}
                {hasBoards && link("history", "alerts.history", Archive)}
                {hasBoards && link("wall", "alerts.wall", Monitor)}
                {planner && link("templates", "alerts.templates", FileText)}
                {inbox.can_see_setup && link("roles", "alerts.roles", Users)}
                {inbox.can_see_setup && link("channels", "alerts.channels", RadioTower)}
                {inbox.can_assign_roles && link("phone-system", "alerts.phoneSystem", Phone)}
                {inbox.can_see_setup && link("places", "alerts.places", MapPin)}
                {inbox.can_see_setup && link("integrations", "alerts.integrations", Plug)}
                {hasDrills && link("drills", "alerts.failoverDrills", ServerCrash)}
            </div>
        </nav>
    );
}

/** Behind a load balancer, a cluster can look like a single server. Its drills still need approvals. */
function useHasDrillPlan(shouldAsk: boolean): boolean {
    const client = useClient();
    const load = async () => shouldAsk && (await fetchDrillStatus(client)).plan.slot !== null;
    return useServerData(alertsApiOf, ["drill plan", shouldAsk], load).value === true;
}

function OpenAlerts({ current }: { current?: string }) {
    const { value, failure } = useServerData(alertsApiOf, ["open alerts"], (api) => api.list(false), REFRESH_MS);
    if (!value && failure)
        return (
            <div className="nav">
                <ErrorLine error="alerts.openNotLoaded" />
            </div>
        );
    return value?.alerts.map((alert) => <AlertLink key={alert.id} alert={alert} current={alert.id === current} />);
}

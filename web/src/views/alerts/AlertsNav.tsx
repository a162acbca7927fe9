/** The navigation of alerts, with the open ones. It shows only what applies to the user. */
import {
    Archive,
    BellRing,
    CalendarClock,
    ClipboardList,
    CloudLightning,
    FileText,
    FolderOpen,
    Megaphone,
    Monitor,
    ServerCrash,
    Wrench,
    type LucideIcon,
} from "lucide-react";
import type { Schemas } from "../../client/alerts/api.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { Link } from "../Link.tsx";
import { alertBadge } from "../state/alertBadge.ts";
import { useTranslation } from "../useTranslation.ts";
import { AlertLink } from "./AlertLink.tsx";
import { useDuties } from "../data/alertQueries.ts";
import { useDrills } from "../data/useDrills.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { usePagesInUse, type OptionalPage } from "./usePagesInUse.ts";

const REFRESH_MS = 3_000;
const DUTIES_REFRESH_MS = 30_000;

export function AlertsNav({ inbox, section, item }: { inbox: Schemas["Inbox"]; section: string; item?: string }) {
    const t = useTranslation();
    const { sender, officer, auditor, planner } = inbox.roles;
    const hasBoards = sender !== null || officer || auditor;
    const drills = useDrills(hasBoards || inbox.can_see_setup);
    const waiting = useStore(alertBadge);
    const own = useDuties(DUTIES_REFRESH_MS);
    const handovers = own.value?.duties.filter((duty) => duty.handed_over_at).length;
    const inUse = usePagesInUse(inbox);
    const has = (page: OptionalPage): boolean => page === section || inUse.includes(page);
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
                {link("folder", "link.folder", FolderOpen)}
                {hasBoards && link("history", "alerts.history", Archive)}
                {hasBoards && link("wall", "alerts.wall", Monitor)}
                {planner && link("templates", "alerts.templates", FileText)}
                {/* These appear when the server has answered, so they come last and move nothing. */}
                {has("incidents") && link("incidents", "alerts.incidents", ClipboardList)}
                {has("oncall") && link("oncall", "alerts.onCall", CalendarClock)}
                {(has("problems") || !!own.value?.duties.length) &&
                    link("problems", "alerts.problems", Wrench, handovers)}
                {has("warnings") && link("warnings", "alerts.warnings", CloudLightning)}
                {drills.isUnderWay && (
                    <Link to={{ page: "admin", section: "drills" }}>
                        <ServerCrash className="i" aria-hidden="true" />
                        {t("alerts.failoverDrills")}
                    </Link>
                )}
            </div>
        </nav>
    );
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

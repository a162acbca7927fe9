/** The main navigation: on the left, on phones at the bottom. */
import {
    Archive,
    CircleHelp,
    MessageSquare,
    Settings as Gear,
    SlidersHorizontal,
    Users,
    type LucideIcon,
} from "lucide-react";
import { Suspense } from "react";
import { callsAvailable } from "../../client/calls/availability.ts";
import { complianceRoles } from "../../client/compliance/status.ts";
import type { Page, Route } from "../../model/route.ts";
import { unreadConversations } from "../../model/roomSummary.ts";
import { Logo } from "../../design/Logo.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { alertBadge } from "../state/alertBadge.ts";
import { approvalBadge } from "../state/approvalBadge.ts";
import { seesAlertSetup } from "../state/seesAlertSetup.ts";
import { missedBadge } from "../calls/missedBadge.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PAGE_ICONS } from "./pageIcons.ts";
import { useAdministrator } from "./useAdministrator.ts";
import { ErrorBoundary } from "../ErrorBoundary.tsx";
import { lazy } from "../lazy.tsx";

const AccountMenu = lazy(() => import("./AccountMenu.tsx").then((file) => ({ default: file.AccountMenu })));

interface Entry {
    to: Route;
    page: Page;
    words: TranslationKey;
    icon: LucideIcon;
    badge?: number;
}

/** `wide`: phones have no space for records, which they list under the settings. */
function useEntries(wide: boolean): Entry[] {
    const client = useClient();
    const rooms = useStore(client.rooms);
    const administrator = useAdministrator();
    const alerts = useStore(alertBadge);
    const approvals = useStore(approvalBadge);
    const setsUpAlerts = useStore(seesAlertSetup);
    const calls = useStore(callsAvailable);
    const missed = useStore(missedBadge);
    const roles = useStore(complianceRoles);
    const overseesRecords = roles?.records_manager || roles?.auditor;
    const applies: Partial<Record<Page, boolean>> = {
        approvals: approvals !== null,
        calls: !!calls,
        records: wide && !!(overseesRecords || roles?.reviewer),
        admin: !!(administrator || roles?.operator || overseesRecords || setsUpAlerts),
    };
    const all: Entry[] = [
        {
            to: { page: "chats" },
            page: "chats",
            words: "shell.chats",
            icon: MessageSquare,
            badge: unreadConversations(rooms),
        },
        { to: { page: "alerts" }, page: "alerts", words: "shell.alerts", icon: PAGE_ICONS.alerts, badge: alerts },
        {
            to: { page: "approvals" },
            page: "approvals",
            words: "shell.approvals",
            icon: PAGE_ICONS.approvals,
            badge: approvals ?? 0,
        },
        { to: { page: "calls" }, page: "calls", words: "shell.calls", icon: PAGE_ICONS.calls, badge: missed },
        { to: { page: "people" }, page: "people", words: "shell.people", icon: Users },
        { to: { page: "records" }, page: "records", words: "shell.records", icon: Archive },
        { to: { page: "admin" }, page: "admin", words: "shell.admin", icon: SlidersHorizontal },
    ];
    return all.filter(({ page }) => applies[page] ?? true);
}

function PageLink({ entry, current }: { entry: Entry; current: boolean }) {
    const t = useTranslation();
    const Icon = entry.icon;
    return (
        <Link to={entry.to} aria-current={current ? "page" : undefined}>
            <Icon className="i l" aria-hidden="true" />
            {t(entry.words)}
            {entry.badge ? (
                <>
                    <span className="badge" aria-hidden="true">
                        {entry.badge > 99 ? "99+" : entry.badge}
                    </span>
                    <span className="sr">
                        ,{" "}
                        {entry.page === "chats"
                            ? t("shell.unread", { count: entry.badge })
                            : t("shell.pending", { number: entry.badge })}
                    </span>
                </>
            ) : null}
        </Link>
    );
}

export function Rail({ route }: { route: Route }) {
    const t = useTranslation();
    const entries = useEntries(true);
    return (
        <nav className="rail" aria-label={t("shell.main")} tabIndex={-1} data-region="rail">
            <Logo />
            {entries.map((entry) => (
                <PageLink key={entry.page} entry={entry} current={entry.page === route.page} />
            ))}
            <div className="foot">
                <Link to={{ page: "help" }} className="ib" aria-label={t("shell.help")} title={t("shell.help")}>
                    <CircleHelp className="i l" aria-hidden="true" />
                </Link>
                <ErrorBoundary of="line">
                    <Suspense fallback={<span className="me" />}>
                        <AccountMenu />
                    </Suspense>
                </ErrorBoundary>
            </div>
        </nav>
    );
}

export function TabBar({ route }: { route: Route }) {
    const t = useTranslation();
    const entries = useEntries(false);
    return (
        <nav className="tabs" aria-label={t("shell.main")}>
            {entries.map((entry) => (
                <PageLink key={entry.page} entry={entry} current={entry.page === route.page} />
            ))}
            <PageLink
                entry={{ to: { page: "settings" }, page: "settings", words: "shell.you", icon: Gear }}
                current={route.page === "settings"}
            />
        </nav>
    );
}

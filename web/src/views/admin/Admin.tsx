/** The administration. People with other roles get the pages that concern them. */
import { Suspense, useEffect } from "react";
import { EmptyState } from "../../design/Empty.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { language } from "../../i18n/i18n.ts";
import { useAdministrator } from "../shell/useAdministrator.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { AdminNav } from "./AdminNav.tsx";
import { AdminTabs } from "./AdminTabs.tsx";
import { hasSection } from "./entries.ts";
import { Skeleton } from "./parts/List.tsx";
import { useEntries } from "./useEntries.ts";
import { lazy } from "../lazy.tsx";
import "../people/people.css";
import "./admin.css";

const OverviewPage = lazy(() =>
    import("./readiness/OverviewPage.tsx").then((file) => ({ default: file.OverviewPage })),
);
const OperationPage = lazy(() =>
    import("./operation/OperationPage.tsx").then((file) => ({ default: file.OperationPage })),
);
const NodesPage = lazy(() => import("./operation/NodesPage.tsx").then((file) => ({ default: file.NodesPage })));
const SitesPage = lazy(() => import("./sites/SitesPage.tsx").then((file) => ({ default: file.SitesPage })));
const CallsPage = lazy(() => import("./operation/CallsPage.tsx").then((file) => ({ default: file.CallsPage })));
const StoragePage = lazy(() => import("./operation/StoragePage.tsx").then((file) => ({ default: file.StoragePage })));
const BridgesPage = lazy(() => import("./bridges/BridgesPage.tsx").then((file) => ({ default: file.BridgesPage })));
const MediaPage = lazy(() => import("./operation/MediaPage.tsx").then((file) => ({ default: file.MediaPage })));
const RoomsPage = lazy(() => import("./rooms/RoomsPage.tsx").then((file) => ({ default: file.RoomsPage })));
const HooksPage = lazy(() => language.loadNamespace("hooks").then(() => import("./HooksPage.tsx")));
const SettingsPage = lazy(() => import("./settings/SettingsPage.tsx").then((file) => ({ default: file.SettingsPage })));
const ReportsPage = lazy(() => import("./audit/ReportsPage.tsx").then((file) => ({ default: file.ReportsPage })));
const PeoplePage = lazy(() => import("./people/PeoplePage.tsx").then((file) => ({ default: file.PeoplePage })));
const UnreachablePage = lazy(() =>
    import("./people/UnreachablePage.tsx").then((file) => ({ default: file.UnreachablePage })),
);
const LeavingPage = lazy(() => import("./leaving/LeavingPage.tsx").then((file) => ({ default: file.LeavingPage })));
const GroupsPage = lazy(() => import("./groups/GroupsPage.tsx").then((file) => ({ default: file.GroupsPage })));
const DirectoryPage = lazy(() =>
    import("./directory/DirectoryPage.tsx").then((file) => ({ default: file.DirectoryPage })),
);
const ImportPage = lazy(() => import("./import/ImportPage.tsx").then((file) => ({ default: file.ImportPage })));
const MoveInPage = lazy(() => import("./migration/MoveInPage.tsx").then((file) => ({ default: file.MoveInPage })));
const InvitationsPage = lazy(() =>
    import("./invitations/InvitationsPage.tsx").then((file) => ({ default: file.InvitationsPage })),
);
const ContinuityPage = lazy(() =>
    import("./continuity/ContinuityPage.tsx").then((file) => ({ default: file.ContinuityPage })),
);
const AuditPage = lazy(() => import("./audit/AuditPage.tsx").then((file) => ({ default: file.AuditPage })));
const DrillsPage = lazy(() => language.loadNamespace("drills").then(() => import("../drills/Drills.tsx")));
const AlertSetup = lazy(() =>
    Promise.all([language.loadNamespace("onCall"), language.loadNamespace("incidents")]).then(
        () => import("../alerts/setup/AlertSetup.tsx"),
    ),
);
const RecordRoles = lazy(() => language.loadNamespace("records").then(() => import("../records/RolesPage.tsx")));
const ApprovalSetup = lazy(() =>
    language.loadNamespace("approvals").then(() => import("../approvals/SetupSection.tsx")),
);

/** These pages show a selected row in a side panel. */
const PANELS = ["people", "groups", "rooms"];

export default function Admin({ section, item }: { section?: string; item?: string }) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const administrator = useAdministrator();
    const { entries, isLoading } = useEntries(section);
    const first = entries.find(({ tabs }) => tabs[0].section === "overview" || tabs[0].section === "operation");
    const shown = section ?? (first ?? entries[0])?.tabs[0].section ?? "overview";
    const entry = entries.find(({ tabs }) => tabs.some((tab) => hasSection(tab, shown)));
    // Printing narrows the page to the width of a phone. Without a section in the address, the menu would then replace it.
    useEffect(() => {
        if (administrator === true && !phone && !section) router.go({ page: "admin", section: "overview" }, "replace");
    }, [administrator, phone, section]);
    if (administrator === false && !entry) {
        if (isLoading) return <Skeleton />;
        return (
            <div className="page">
                <EmptyState title={t("admin.title")}>{t("admin.onlyAdministrators")}</EmptyState>
            </div>
        );
    }
    const panel = item !== undefined && PANELS.includes(shown);
    return (
        <div className={panel ? "adm with-panel" : "adm"}>
            {(!phone || !section) && (
                <AdminNav entries={entries} current={phone ? undefined : entry} section={section} />
            )}
            {(!phone || (section && !panel)) && entry && entry.tabs.length > 1 && (
                <AdminTabs key={entry.label} entry={entry} section={shown} />
            )}
            {(!phone || section) && (
                <Suspense fallback={<Skeleton />}>
                    <Section section={shown} item={item} hidden={phone && panel} />
                </Suspense>
            )}
        </div>
    );
}

function Section({ section, item, hidden }: { section: string; item?: string; hidden: boolean }) {
    const t = useTranslation();
    switch (section) {
        case "overview":
            return <OverviewPage />;
        case "operation":
            return <OperationPage />;
        case "nodes":
            return <NodesPage />;
        case "sites":
            return <SitesPage />;
        case "calls":
            return <CallsPage />;
        case "unreachable":
            return <UnreachablePage onlyMissed={item === "missed"} />;
        case "storage":
            return <StoragePage />;
        case "media":
            return <MediaPage item={item} />;
        case "bridges":
            return <BridgesPage />;
        case "rooms":
            return <RoomsPage item={item} hidden={hidden} />;
        case "hooks":
            return <HooksPage />;
        case "settings":
            return <SettingsPage item={item} />;
        case "reports":
            return <ReportsPage />;
        case "people":
            return <PeoplePage item={item} hidden={hidden} />;
        case "leaving":
            return item ? <LeavingPage key={item} item={item} /> : <PeoplePage hidden={false} />;
        case "groups":
            return <GroupsPage item={item} hidden={hidden} />;
        case "directory":
            return <DirectoryPage />;
        case "import":
            return <ImportPage />;
        case "move-in":
            return <MoveInPage />;
        case "invitations":
        case "tokens":
            return <InvitationsPage />;
        case "continuity":
            return <ContinuityPage />;
        case "drills":
            return <DrillsPage />;
        case "alert-roles":
        case "channels":
        case "phone-system":
        case "places":
        case "integrations":
        case "warnings":
            return <AlertSetup section={section} />;
        case "record-roles":
            return <RecordRoles />;
        case "approvals":
            return <ApprovalSetup section="officers" />;
        case "audit":
            return <AuditPage />;
        default:
            return (
                <div className="page">
                    <EmptyState title={t("errors.notFound")} />
                </div>
            );
    }
}

/** Records: legal holds, classes of rooms, changes that wait for a second person, and evidence. */
import {
    Archive,
    ClipboardCheck,
    FileBadge,
    FolderSearch,
    ScrollText,
    Settings2,
    ShieldCheck,
    Gavel,
    ListChecks,
    MessageSquareText,
    ScanText,
    UserCheck,
    Vault,
    type LucideIcon,
} from "lucide-react";
import { Suspense, useEffect } from "react";
import { complianceRoles, fetchComplianceRoles, type Schemas } from "../../client/compliance/status.ts";
import { EmptyState } from "../../design/Empty.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { language, type TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { lazy } from "../lazy.tsx";
import { Link } from "../Link.tsx";
import { useAdministrator } from "../shell/useAdministrator.ts";
import { useTranslation } from "../useTranslation.ts";
import { ArchiveTab } from "./ArchiveTab.tsx";
import { CasesPage } from "./CasesPage.tsx";
import { ClassesPage } from "./ClassesPage.tsx";
import { ContentChecksPage } from "./ContentChecksPage.tsx";
import { ContentRulesPage } from "./ContentRulesPage.tsx";
import { AccessReviewPage } from "./evidence/AccessReviewPage.tsx";
import { EvidencePage } from "./evidence/EvidencePage.tsx";
import { SecurityLogPage } from "./evidence/SecurityLogPage.tsx";
import { HoldsPage } from "./HoldsPage.tsx";
import { ProposalsPage } from "./ProposalsPage.tsx";
import { REFRESH_MS, useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import "../alerts/alertCard.css";
import "../alerts/alerts.css";

const ReviewPage = lazy(() => import("./review/ReviewPage.tsx"));
const AuditorPages = lazy(() => language.loadNamespace("admin").then(() => import("./evidence/AuditorPages.tsx")));

export default function Records({ section }: { section?: string }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const roles = useStore(complianceRoles);
    const administrator = useAdministrator();
    useEffect(() => void fetchComplianceRoles(sdk), [sdk]);
    if (roles && (roles.records_manager || roles.auditor || roles.reviewer || administrator))
        return <Sections section={section} roles={roles} isAdministrator={administrator === true} />;
    if (!roles || administrator === null)
        return (
            <div className="page late">
                <EmptyState title={t("alerts.waitingForServer")} />
            </div>
        );
    return (
        <div className="page">
            <EmptyState title={t("shell.records")}>{t("records.onlyManagers")}</EmptyState>
        </div>
    );
}

interface SectionsProps {
    section?: string;
    roles: Schemas["ComplianceRoles"];
    isAdministrator: boolean;
}

function Sections({ section, roles, isAdministrator }: SectionsProps) {
    const isManager = roles.records_manager === true;
    const audits = roles.auditor || isAdministrator;
    const oversees = audits || isManager;
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const api = useRecords();
    const load = async () => (isManager ? (await api.proposals()).proposals : []);
    const { value: proposals, error } = useServerData(alertsApiOf, ["proposals", isManager], load, REFRESH_MS);
    const first = isManager ? "holds" : audits ? "evidence" : "cases";
    const current = section ?? (phone ? "" : first);
    const link = (to: string, label: TranslationKey, Icon: LucideIcon, badge = 0) => (
        <Link to={{ page: "records", section: to }} aria-current={to === current ? "page" : undefined}>
            <Icon className="i" aria-hidden="true" />
            {t(label)}
            {badge > 0 && <span className="badge end">{badge}</span>}
        </Link>
    );
    return (
        <div className="al">
            {(!phone || !section) && (
                <nav className="side" aria-label={t("shell.records")} tabIndex={-1} data-region="list">
                    <header>
                        <h2>{t("shell.records")}</h2>
                    </header>
                    <div className="nav">
                        {isManager && link("holds", "records.holds", Gavel)}
                        {isManager && link("classes", "records.classes", Archive)}
                        {(isManager || roles.auditor) && link("archive", "records.archive", Vault)}
                        {(isManager || roles.reviewer) && link("cases", "records.cases", FolderSearch)}
                        {roles.reviewer && link("review", "review.title", MessageSquareText)}
                        {isManager && link("rules", "contentRules.title", ScanText)}
                        {isManager && link("checks", "contentRules.checks", ListChecks)}
                        {isManager && link("proposals", "records.proposals", UserCheck, proposals?.length)}
                        {oversees && link("evidence", "evidence.title", FileBadge)}
                        {audits && link("access", "evidence.review", ClipboardCheck)}
                        {audits && link("security", "evidence.securityLog", ShieldCheck)}
                        {roles.auditor && link("audit", "evidence.auditLog", ScrollText)}
                        {roles.auditor && link("settings", "evidence.settings", Settings2)}
                    </div>
                </nav>
            )}
            {current === "holds" && <HoldsPage proposals={proposals ?? []} />}
            {current === "classes" && <ClassesPage proposals={proposals ?? []} />}
            {current === "archive" && <ArchiveTab isManager={isManager} />}
            {current === "cases" && <CasesPage />}
            {current === "review" && (
                <Suspense>
                    <ReviewPage />
                </Suspense>
            )}
            {current === "rules" && <ContentRulesPage proposals={proposals ?? []} />}
            {current === "checks" && <ContentChecksPage />}
            {current === "proposals" && <ProposalsPage proposals={proposals} error={error} />}
            {current === "evidence" && <EvidencePage canDeclare={isManager || isAdministrator} />}
            {current === "access" && <AccessReviewPage canDecide={isAdministrator} />}
            {current === "security" && <SecurityLogPage />}
            {(current === "audit" || current === "settings") && (
                <Suspense>
                    <AuditorPages section={current} />
                </Suspense>
            )}
        </div>
    );
}

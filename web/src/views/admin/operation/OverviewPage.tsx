/** The health of the server in one sentence, the next step, and the most important numbers. */
import { ChevronRight } from "lucide-react";
import type { AuditEntry, Report, Settings, Storage } from "../../../client/admin/admin.ts";
import { formatBytes, formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { auditName } from "../../../model/admin/audit.ts";
import {
    isDiskNearlyFull,
    nextStep,
    clusterState,
    type NextStep,
    type ServerNode,
} from "../../../model/admin/serverHealth.ts";
import type { Route } from "../../../model/route.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { errorMessage } from "../../errorMessage.ts";
import { Link } from "../../Link.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../parts/PageLayout.tsx";
import { Skeleton } from "../parts/List.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { useAdminResource } from "../parts/useAdminApi.ts";
import { AUDIT_LABELS } from "../audit/auditLabels.ts";
import { clusterSummary } from "./clusterSummary.ts";
import { UnreadableMessages } from "./UnreadableMessages.tsx";
import { UpgradeSummary } from "./UpgradeSummary.tsx";

interface OverviewData {
    nodes: ServerNode[];
    storage: Storage;
    reports: Report[];
    moreReports: boolean;
    settings: Settings;
    acts: AuditEntry[];
}

const STEPS: Record<NextStep, { words: TranslationKey; to: Route }> = {
    nodes: { words: "adminNodes.stepNodes", to: { page: "admin", section: "nodes" } },
    storage: { words: "adminNodes.stepStorage", to: { page: "admin", section: "storage" } },
    reports: { words: "adminNodes.stepReports", to: { page: "admin", section: "reports" } },
    phone: { words: "adminNodes.stepPhone", to: { page: "admin", section: "settings" } },
    invite: { words: "adminNodes.stepInvite", to: { page: "admin", section: "people" } },
};

export function OverviewPage() {
    const t = useTranslation();
    const language = useLanguage();
    const { value: seen, failure } = useAdminResource<OverviewData>(
        "",
        async (admin) => {
            const [nodes, storage, reports, settings, acts] = await Promise.all([
                admin.nodes(),
                admin.call("get", "/storage"),
                admin.call("get", "/reports", { query: { limit: 20 } }),
                admin.call("get", "/settings"),
                admin.call("get", "/audit", { query: { limit: 5 } }),
            ]);
            return {
                nodes,
                storage,
                settings,
                reports: reports.entries,
                moreReports: reports.next !== null,
                acts: acts.entries,
            };
        },
        10_000,
    );
    if (!seen) {
        return (
            <Page title={t("admin.overview")} state={t("adminNodes.overviewAbout")}>
                {failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />}
            </Page>
        );
    }
    const { nodes, storage, reports, settings, acts } = seen;
    const tight = isDiskNearlyFull(storage);
    const step = nextStep({
        nodes: clusterState(nodes).kind,
        tight,
        reports: reports.length,
        phone: settings.emergency_phone !== null,
    });
    const finding = clusterSummary(nodes, t);
    const free = storage.free_bytes === null ? null : formatBytes(storage.free_bytes, language);
    // Sentence and button refer to the most urgent problem.
    const pressing =
        step === "storage"
            ? {
                  tone: "urgent" as const,
                  title: t("adminNodes.diskTight", { free: free ?? "" }),
                  text: t("adminNodes.diskTightText"),
              }
            : step === "reports"
              ? {
                    tone: "urgent" as const,
                    title: t("adminRooms.waiting", { count: reports.length }),
                    text: t("adminRooms.reportsAbout"),
                }
              : step === "phone"
                ? { ...finding, text: t("adminNodes.phoneMissing") }
                : finding;
    const open = seen.moreReports ? `${reports.length}+` : formatCount(reports.length, language);
    return (
        <Page title={t("admin.overview")} state={t("adminNodes.overviewAbout")}>
            <StatusSummary
                {...pressing}
                step={
                    <Link to={STEPS[step].to} className="btn pri sml">
                        {t(STEPS[step].words)}
                    </Link>
                }
            />
            <UpgradeSummary />
            {failure && <ErrorLine error={errorMessage(failure)} />}
            <div className="figures">
                <Figure section="nodes" name={t("admin.nodes")} figure={formatCount(nodes.length, language)} />
                <Figure section="storage" name={t("adminNodes.freeSpace")} figure={free ?? "—"} warn={tight} />
                <Figure
                    section="media"
                    name={t("adminNodes.filesSize")}
                    figure={formatBytes(storage.media_bytes, language)}
                />
                <Figure section="reports" name={t("adminNodes.openReports")} figure={open} warn={reports.length > 0} />
            </div>
            <UnreadableMessages />
            <section className="card recent">
                <h2>{t("adminNodes.recent")}</h2>
                <ul>
                    {acts.map((entry) => {
                        const words = AUDIT_LABELS[auditName(entry)];
                        return (
                            <li key={entry.entry} className="row">
                                <span className="grow">
                                    <b>{words ? t(words) : entry.action}</b>{" "}
                                    {entry.target && <bdi className="dim">{entry.target}</bdi>}
                                </span>
                                <time className="sm dim nowrap">{formatDateTime(entry.at_ms, language)}</time>
                            </li>
                        );
                    })}
                </ul>
                <Link to={{ page: "admin", section: "audit" }}>{t("adminNodes.wholeLog")}</Link>
            </section>
        </Page>
    );
}

function Figure({ section, name, figure, warn }: { section: string; name: string; figure: string; warn?: boolean }) {
    return (
        <Link to={{ page: "admin", section }} className="card figure">
            <span className="sm muted">{name}</span>
            <b className={warn ? "ct urgent" : undefined}>{figure}</b>
            <ChevronRight className="i s" aria-hidden="true" />
        </Link>
    );
}

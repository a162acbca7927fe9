/** "Are we ready?": whether an alert would reach the people, and whether the server would survive a failure. */
import { ChevronRight } from "lucide-react";
import { fetchBackupStatus } from "../../../client/admin/backups.ts";
import { fetchFindings } from "../../../client/admin/operation.ts";
import { formatBytes, formatCount } from "../../../model/admin/format.ts";
import { isDiskNearlyFull } from "../../../model/admin/serverHealth.ts";
import { useInboxStore } from "../../data/useAlerts.ts";
import { usesOwnAuthority } from "../../../client/ownAuthority.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { errorMessage } from "../../errorMessage.ts";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { UnreadableMessages } from "../operation/UnreadableMessages.tsx";
import { UpgradeSummary } from "../operation/UpgradeSummary.tsx";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { alertLines } from "./alertLines.tsx";
import { Checklist } from "./Checklist.tsx";
import { withFindings } from "./findingLines.tsx";
import { RecentActs } from "./RecentActs.tsx";
import { withMissedPeople } from "./Rehearsal.tsx";
import { serverLines } from "./serverLines.tsx";
import { SignInServices } from "./SignInServices.tsx";
import { SiteColumns } from "./SiteColumns.tsx";
import { isGoodResult, TestAlerts } from "./TestAlerts.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { language as texts } from "../../../i18n/i18n.ts";
import { logged } from "../../../model/failureLog.ts";
import { folderLine } from "./folderLine.tsx";
import "./readiness.css";

const REFRESH_MS = 10_000;

export function OverviewPage() {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const { api } = useInboxStore();
    const {
        value: seen,
        failure,
        load,
    } = useServerData(
        adminApiOf,
        ["overview"],
        async (admin) => {
            const [findings, readiness, coverage, backups, nodes, storage, reports, settings, acts] = await Promise.all(
                [
                    fetchFindings(client),
                    api.readiness(),
                    api.folderCoverage().catch(logged("OverviewPage", null)),
                    fetchBackupStatus(client),
                    admin.nodes(),
                    admin.call("get", "/storage"),
                    admin.call("get", "/reports", { query: { limit: 20 } }),
                    admin.call("get", "/settings"),
                    admin.call("get", "/audit", { query: { limit: 5 } }),
                    texts.loadNamespace("alerts"),
                ],
            );
            const warnsNewcomers = readiness.could_be_let_in > 0 && (await usesOwnAuthority(location.origin));
            const hasLeavers = findings.some(({ check }) => check === "leavers");
            const leavers = hasLeavers
                ? await admin.call("get", "/holdings").catch(logged("OverviewPage", null))
                : null;

            return {
                warnsNewcomers,
                leaverNames: new Map(leavers?.holders.map(({ person }) => [person.user_id, person.name])),
                findings,
                readiness,
                coverage,
                backups,
                nodes,
                storage,
                settings,
                reports,
                acts: acts.entries,
            };
        },
        REFRESH_MS,
    );
    if (!seen) {
        return (
            <Page title={t("adminReadiness.title")} state={t("adminReadiness.about")}>
                {failure ? <ErrorLine error={errorMessage(failure)} /> : <Skeleton />}
            </Page>
        );
    }
    const { readiness, nodes, storage, leaverNames } = seen;
    const reload = (): void => void load();
    const own = [
        ...alertLines({ ...readiness, warnsNewcomers: seen.warnsNewcomers }, t, language, reload),
        folderLine(seen.coverage, t),
        ...serverLines(seen, t, language, reload),
    ];
    const lines = withFindings(own, seen.findings, { t, language, leaverNames }).map((line) =>
        withMissedPeople(line, api, reload),
    );

    const [reports, tight] = [seen.reports.entries, isDiskNearlyFull(storage)];
    const free = storage.free_bytes === null ? null : formatBytes(storage.free_bytes, language);
    const open = seen.reports.next === null ? formatCount(reports.length, language) : `${reports.length}+`;
    return (
        <Page title={t("adminReadiness.title")} state={t("adminReadiness.about")}>
            {failure && <ErrorLine error={errorMessage(failure)} />}
            <Checklist lines={lines.filter((line) => !isGoodResult(line))} isStale={failure !== null} reload={reload} />
            <UpgradeSummary />
            <SiteColumns own={readiness} reload={reload} />
            <TestAlerts found={readiness} lines={lines} reload={reload} />
            <SignInServices reload={reload} />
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
            <RecentActs acts={seen.acts} />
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

/** Twelve figures with their last 24 hours, and when each disk is full. */
import { CircleAlert, TriangleAlert } from "lucide-react";
import {
    fetchOperationReport,
    type Figure,
    type OperationReport,
    type StoragePlan,
} from "../../../client/admin/operation.ts";
import { formatBytes, formatDate, formatDateTime } from "../../../model/admin/format.ts";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Skeleton } from "../parts/List.tsx";
import { Page } from "../parts/PageLayout.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { FIGURES, figureSentence } from "./figureTexts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { DAY_MS } from "../../../model/time.ts";
import "./operationPage.css";

const REFRESH_MS = 10_000;
/** The plan is part of the summary if a disk is full within this time. */
const SOON_MS = 30 * DAY_MS;
const OBJECTIVES: readonly Figure["id"][] = ["writes", "deliveries", "readable"];

export function OperationPage() {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const { value: report, failure } = useServerData(
        adminApiOf,
        ["operation"],
        () => fetchOperationReport(client),
        REFRESH_MS,
    );
    const state = report
        ? t("adminOperation.since", {
              since: formatDateTime(report.since_ms, language),
              now: formatDateTime(report.now_ms, language),
          })
        : t("adminOperation.about");
    return (
        <Page title={t("adminOperation.title")} state={state}>
            {failure && <ErrorLine error={errorMessage(failure)} />}
            {!report && !failure && <Skeleton />}
            {report && (
                <>
                    {!failure && <Summary report={report} />}
                    <div className="op-figures">
                        {report.figures.map((figure) => (
                            <FigureCard key={figure.id} figure={figure} isCluster={report.is_cluster} />
                        ))}
                    </div>
                    <section className="card op-plan">
                        <h2>{t("adminOperation.plan")}</h2>
                        <ul>
                            {report.plan.map((plan) => (
                                <PlanRow
                                    key={`${plan.node} ${plan.storage}`}
                                    plan={plan}
                                    isCluster={report.is_cluster}
                                />
                            ))}
                        </ul>
                        <Link to={{ page: "admin", section: "storage" }} className="btn sml">
                            {t("adminNodes.stepStorage")}
                        </Link>
                    </section>
                    <p className="sm muted">{t("adminOperation.selfMeasured")}</p>
                </>
            )}
        </Page>
    );
}

function Summary({ report }: { report: OperationReport }) {
    const t = useTranslation();
    const withGrade = (grade: Figure["grade"]): Figure[] => report.figures.filter((figure) => figure.grade === grade);
    const names = (figures: Figure[]): string[] => figures.map((figure) => t(FIGURES[figure.id].name));
    const isFullSoon = report.plan.some(
        ({ outlook, recent_full_at_ms }) =>
            Math.min(outlook.kind === "full_at" ? outlook.at_ms : Infinity, recent_full_at_ms ?? Infinity) <
            report.now_ms + SOON_MS,
    );
    const problems = withGrade("problem");
    const urgent = [
        ...names([...problems, ...withGrade("warning")]),
        ...(isFullSoon ? [t("adminOperation.plan")] : []),
    ];
    if (urgent.length > 0) {
        const title = t("adminOperation.attention", { count: urgent.length });
        return (
            <StatusSummary tone={problems.length > 0 ? "critical" : "urgent"} title={title} text={urgent.join(" · ")} />
        );
    }
    const unknown = names(withGrade("unknown")).join(" · ");
    return (
        <StatusSummary
            tone={unknown ? "calm" : "ok"}
            title={t("adminOperation.fine")}
            text={unknown ? t("adminOperation.fineExcept", { names: unknown }) : t("adminOperation.fineText")}
        />
    );
}

function FigureCard({ figure, isCluster }: { figure: Figure; isCluster: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { name, advice, format } = FIGURES[figure.id];
    const tone = figure.grade === "problem" ? "critical" : figure.grade === "warning" ? "urgent" : null;
    const Icon = tone === "critical" ? CircleAlert : TriangleAlert;
    return (
        <section className="card op-figure" data-figure={figure.id}>
            <h2 className="sm muted">{t(name)}</h2>
            {typeof figure.value === "number" ? (
                <b>{format(figure.value, language)}</b>
            ) : (
                <b className="dim">{t("adminOperation.unknown")}</b>
            )}
            <p className="sm muted">{figureSentence(figure, isCluster, t, language)}</p>
            {tone && advice && (
                <p className={`sm op-advice ct ${tone}`}>
                    <Icon className="i s" aria-hidden="true" />
                    {t(advice)}
                </p>
            )}
            <History figure={figure} />
        </section>
    );
}

/** One bar for each hour, and a dot for hours without a measurement. */
function History({ figure }: { figure: Figure }) {
    const t = useTranslation();
    const language = useLanguage();
    const { format } = FIGURES[figure.id];
    const known = figure.hours.filter((value) => value !== null);
    const [least, most] = [Math.min(...known), Math.max(...known)];
    const isObjective = OBJECTIVES.includes(figure.id);
    const whole = isObjective || figure.id === "processor" ? 1 : most;
    const range = known.length === 0 ? "" : [...new Set([least, most].map((one) => format(one, language)))].join(" – ");
    const step = 100 / figure.hours.length;
    return (
        <div className="op-history">
            <svg width="100%" height="28" aria-hidden="true">
                {figure.hours.map((value, index) => {
                    const x = `${index * step}%`;
                    if (value === null) return <circle key={x} cx={`${(index + 0.35) * step}%`} cy="27" r="1" />;
                    const isMissed = isObjective && value < (figure.reference ?? 0);
                    // A small miss would be invisible, so those bars are clearly shorter.
                    const height = 2 + (whole > 0 ? value / whole : 0) * (isMissed ? 16 : 26);
                    return (
                        <rect
                            key={x}
                            className={isMissed ? "missed" : undefined}
                            x={x}
                            y={28 - height}
                            width={`${step * 0.7}%`}
                            height={height}
                            rx="1"
                        >
                            <title>{format(value, language)}</title>
                        </rect>
                    );
                })}
            </svg>
            <span className="dim">
                {range ? t("adminOperation.history", { range }) : t("adminOperation.noHistory")}
            </span>
        </div>
    );
}

function PlanRow({ plan, isCluster }: { plan: StoragePlan; isCluster: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { outlook, node, days_measured: days, bytes_per_day: growth, recent_full_at_ms: recent } = plan;
    const disk = isCluster ? t("adminOperation.planNode", { node }) : t("adminOperation.planDisk");
    const name = plan.storage === "log" ? t("adminOperation.planLog", { node }) : disk;
    const headline =
        outlook.kind === "full_at"
            ? t("adminOperation.fullAt", { name, date: formatDate(outlook.at_ms, language) })
            : outlook.kind === "too_little_history"
              ? t("adminOperation.tooLittle", { name, days, needed: outlook.days_needed })
              : t(outlook.kind === "full" ? "adminOperation.full" : "adminOperation.lasts", { name });
    const details = [
        t("adminOperation.free", {
            free: formatBytes(plan.free_bytes, language),
            size: formatBytes(plan.size_bytes, language),
        }),
        typeof growth === "number" &&
            (growth > 0
                ? t("adminOperation.grows", { bytes: formatBytes(growth, language), days })
                : t("adminOperation.steady", { days })),
        typeof recent === "number" && t("adminOperation.faster", { date: formatDate(recent, language) }),
        !plan.is_current && t("adminOperation.stale", { time: formatDateTime(plan.measured_at_ms, language) }),
    ];
    return (
        <li>
            <b>{headline}</b>
            <div className="sm muted">{details.filter(Boolean).join(" ")}</div>
        </li>
    );
}

/** The figures of a board. Answered, without an answer and not reached add up to the recipients. */
import { useEffect, useState } from "react";
import type { Schemas, Board } from "../../../client/alerts/api.ts";
import { Name } from "../../../design/Name.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { clockTime } from "../../../model/time.ts";
import { Trans } from "../../Trans.tsx";
import { useTranslation, useLanguage } from "../../useTranslation.ts";
import { useIsOutage } from "../useOutage.ts";
import { AlertState } from "../AlertCard.tsx";
import { stopwatch } from "../../parts/alertLabels.ts";
import { NEED_HELP } from "../../../client/alerts/news.ts";

/** Older figures are marked as outdated. */
const STALE_MS = 10_000;

export const STATUSES = ["answered", "no_answer", "not_reached"] as const;

export const STATUS_LABELS: Record<Schemas["Status"], TranslationKey> = {
    answered: "alerts.answered",
    no_answer: "alerts.noAnswer",
    not_reached: "alerts.notReached",
};

export function byStatus(totals: Schemas["Totals"]): Record<Schemas["Status"], number> {
    return {
        answered: totals.answered,
        no_answer: totals.seen + totals.on_device,
        not_reached: totals.handed_over + totals.waiting,
    };
}

/** The time since `at`, updated every second. */
function useAge(at: number): number {
    const [, setTicks] = useState(0);
    useEffect(() => {
        const timer = setInterval(() => setTicks((ticks) => ticks + 1), 1_000);
        return () => clearInterval(timer);
    }, []);
    return performance.now() - at;
}

export function Freshness({ at, hasEnded }: { at: number; hasEnded?: boolean }) {
    const t = useTranslation();
    const age = useAge(at);
    // “Live” would suggest that the alert still runs.
    if (age < STALE_MS && hasEnded) return <p className="sm b">{t("alerts.ended")}</p>;
    if (age < STALE_MS) return <p className="sm muted">{t("alerts.live", { seconds: Math.floor(age / 1_000) })}</p>;
    return (
        <p className="al-note critical b">
            <span role="alert">{t("alerts.stale")}</span> {stopwatch(age)}
        </p>
    );
}

function Bar({ totals }: { totals: Schemas["Totals"] }) {
    const counts = byStatus(totals);
    return (
        <div className="al-bar" aria-hidden="true">
            {STATUSES.map((status) => (
                <i key={status} data-status={status} style={{ flexGrow: counts[status] }} />
            ))}
        </div>
    );
}

export const helpCount = (board: Board): number => (board.check_in ? (board.answer_counts[NEED_HELP - 1] ?? 0) : 0);

/** How many need help, are missing, or lack the last update. */
export function Headcount({ board }: { board: Board }) {
    const t = useTranslation();
    const { recipients: total, answered } = board.totals;
    const uncounted = board.sites.filter((site) => !site.is_current || site.problem);
    const isComplete = (answered === total && uncounted.length === 0) || board.alert.filled;

    return (
        <div className="al-headcount b">
            {helpCount(board) > 0 && (
                <p className="al-note critical">{t("alerts.helpCount", { count: helpCount(board) })}</p>
            )}
            <p className={isComplete ? "al-note ok" : "al-note urgent"}>
                {t("alerts.missingCount", { count: total - answered, total })}
            </p>
            {board.untold > 0 && !board.alert.closure && (
                <p className="al-note urgent">{t("alerts.untoldUpdate", { count: board.untold })}</p>
            )}
        </div>
    );
}

/** That an alert is over, or that something is wrong with it. */
export function Notices({ board }: { board: Board }) {
    const t = useTranslation();
    const isOutage = useIsOutage();
    const { alert, totals, needed } = board;
    const lacksAnswers = needed ? (board.answer_counts[0] ?? 0) < needed : totals.answered < totals.recipients;
    return (
        <>
            <AlertState alert={alert} />
            {board.follow_ups_waiting > 0 && (
                <p className="al-note info">{t("alerts.followUpsWaiting", { count: board.follow_ups_waiting })}</p>
            )}
            {isOutage && <p className="al-note offline">{t("alerts.outageBoard")}</p>}
            {!!board.meeting_links_unsent && (
                <p className="al-note urgent">
                    {t("alerts.meetingLinksUnsent", { count: board.meeting_links_unsent })}
                </p>
            )}
            {board.reported_at && lacksAnswers && !alert.closure && (
                <p className="al-note urgent">
                    <Trans of="alerts.shortfall" name={<Name of={board.duty_officer.name} />} />
                </p>
            )}
        </>
    );
}

export function Figures({ board, at }: { board: Board; at: number }) {
    const t = useTranslation();
    const language = useLanguage();
    const now = board.now + useAge(at);
    const { alert, totals, needed } = board;
    const details = {
        answered: t("alerts.ofTotal", { total: totals.recipients }),
        no_answer: t("alerts.noAnswerDetails", { seen: totals.seen, device: totals.on_device }),
        not_reached: t("alerts.notReachedDetails", { sent: totals.handed_over, waiting: totals.waiting }),
    };
    return (
        <>
            <div className="kpis al-figures">
                {STATUSES.map((status) => (
                    <div key={status} className="kpi" data-figure={status}>
                        <b>{byStatus(totals)[status].toLocaleString(language)}</b>
                        <span className="b">
                            <i data-status={status} />
                            {t(STATUS_LABELS[status])}
                        </span>
                        <span>{details[status]}</span>
                    </div>
                ))}
                <div className="kpi">
                    <b>{stopwatch((alert.closure?.at ?? now) - alert.raised_at)}</b>
                    <span className="b">{t("alerts.duration")}</span>
                    {board.next_step_at && (
                        <span>{t("alerts.nextStepIn", { time: stopwatch(board.next_step_at - now) })}</span>
                    )}
                </div>
            </div>
            <Bar totals={totals} />
            <dl className="al-counts">
                {alert.answers.map((answer, index) => (
                    <div key={answer}>
                        <dt>{answer}</dt>
                        <dd>
                            {board.answer_counts[index]}
                            {index === 0 && needed && ` / ${needed}`}
                        </dd>
                    </div>
                ))}
            </dl>
        </>
    );
}

export function Departments({ departments }: { departments: Board["departments"] }) {
    const t = useTranslation();
    return (
        <table className="tbl">
            <thead>
                <tr>
                    <th>{t("alerts.department")}</th>
                    {STATUSES.map((status) => (
                        <th key={status} className="num">
                            {t(STATUS_LABELS[status])}
                        </th>
                    ))}
                </tr>
            </thead>
            <tbody>
                {departments.map(({ name, totals }) => (
                    <tr key={name}>
                        <td className="b">
                            <Name of={name || t("alerts.noDepartment")} />
                            <Bar totals={totals} />
                        </td>
                        {STATUSES.map((status) => (
                            <td key={status} className="num">
                                {byStatus(totals)[status]}
                            </td>
                        ))}
                    </tr>
                ))}
            </tbody>
        </table>
    );
}

/** Reached and answered over time, with a line for each step. */
export function Curve({ board: { alert, curve, totals, steps_at, now } }: { board: Board }) {
    const t = useTranslation();
    const language = useLanguage();
    const end = alert.closure?.at ?? now;
    const seconds = Math.max(1, (end - alert.raised_at) / 1_000);
    const line = (of: "reached" | "answered"): string =>
        `M0 0${curve.map((point) => `H${(100 * point.seconds) / seconds}V${(-100 * point[of]) / totals.recipients}`).join("")}H100`;
    const steps = steps_at.map((at) => `M${(at - alert.raised_at) / 10 / seconds} 0V-100`).join("");
    return (
        <div>
            <svg
                className="al-curve"
                viewBox="0 -101 100 102"
                preserveAspectRatio="none"
                role="img"
                aria-label={t("alerts.curve")}
            >
                <path className="al-reached" d={`${line("reached")}V0`} />
                <path className="al-answered" d={`${line("answered")}V0`} />
                <path d={`M0 0H100M0 -100H100${steps}`} />
            </svg>
            <p className="row sm muted">
                <span>{clockTime(alert.raised_at, language)}</span>
                <span className="end">{clockTime(end, language)}</span>
            </p>
        </div>
    );
}

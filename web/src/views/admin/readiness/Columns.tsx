/** The verdict, and the two columns that it rests on: today, and without the Internet. */
import type { Finding } from "../../../client/admin/operation.ts";
import { useInboxStore } from "../../data/useAlerts.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { offlineLines, todayLines } from "./findingLines.tsx";
import { Line, type LineProps } from "./Line.tsx";
import { MissedPeople, RehearsalDetails, Rehearse } from "./Rehearsal.tsx";

interface ColumnsProps {
    own: LineProps[];
    findings: Finding[];
    /** The server has not answered, so no verdict is given. */
    isStale: boolean;
    reload: () => void;
}

export function Columns({ own, findings, isStale, reload }: ColumnsProps) {
    const t = useTranslation();
    const language = useLanguage();
    const { api } = useInboxStore();
    const { lines: today, others } = todayLines(own, findings, t, language);
    const offline = offlineLines(findings, t, language).map((line): LineProps => {
        const { people = 0, count = 0 } = line.findings?.[0]?.values ?? {};
        const load = { "phones/offline": api.reachWithoutInternet, "rehearsal/offline": api.lastRehearsal }[line.id];
        const children = (
            <>
                {line.id === "rehearsal/offline" && people > 0 && <RehearsalDetails reached={count} />}
                {load && people > count && <MissedPeople count={people - count} load={load} />}
            </>
        );
        return { ...line, children, step: line.id === "rehearsal/offline" && <Rehearse isPrimary onDone={reload} /> };
    });
    const list = (lines: LineProps[]) => (
        <ul className="card readiness">
            {lines.map((line) => (
                <Line key={line.id} {...line} reload={reload} />
            ))}
        </ul>
    );
    return (
        <>
            {!isStale && <Verdict today={today} offline={offline} />}
            <div className="readiness-columns">
                <section>
                    <h2>{t("adminReadiness.today")}</h2>
                    {list(today)}
                    <details>
                        <summary>{t("adminReadiness.otherChecks", { count: others.length })}</summary>
                        {list(others)}
                    </details>
                </section>
                <section>
                    <h2>{t("adminReadiness.withoutInternet")}</h2>
                    {list(offline)}
                </section>
            </div>
        </>
    );
}

function Verdict({ today, offline }: { today: LineProps[]; offline: LineProps[] }) {
    const t = useTranslation();
    const count = (wanted: LineProps["state"]): number =>
        [...today, ...offline].filter(({ state }) => state === wanted).length;
    if (count("gap") > 0) {
        const title = today.some(({ state }) => state === "gap")
            ? "adminReadiness.notReady"
            : "adminReadiness.notReadyOffline";
        return (
            <StatusSummary
                tone="urgent"
                title={t(title)}
                text={t("adminReadiness.notReadyText", { count: count("gap") })}
            />
        );
    }
    if (count("accepted") > 0)
        return (
            <StatusSummary
                tone="calm"
                title={t("adminReadiness.acceptedGaps", { count: count("accepted") })}
                text={t("adminReadiness.acceptedGapsText")}
            />
        );
    return <StatusSummary tone="ok" title={t("adminReadiness.ready")} text={t("adminReadiness.readyText")} />;
}

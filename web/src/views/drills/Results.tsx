/** The results of drills, in the same words as the server publishes them. */
import { useState } from "react";
import type { DrillResult } from "../../client/drills/drills.ts";
import { Button } from "../../design/Button.tsx";
import { formatDateTime } from "../../model/admin/format.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { CONDITIONS, formatPause, KINDS, OUTCOMES } from "./labels.ts";

const FIRST_ROWS = 6;

export function Results({ results }: { results: DrillResult[] }) {
    const t = useTranslation();
    const [showsAll, setShowsAll] = useState(false);
    return (
        <section className="card drill-card">
            <h2>{t("drills.results")}</h2>
            <ul className="drill-rows">
                {results.slice(0, showsAll ? undefined : FIRST_ROWS).map((result) => (
                    <Result key={result.id} result={result} />
                ))}
            </ul>
            {!showsAll && results.length > FIRST_ROWS && (
                <Button onClick={() => setShowsAll(true)}>{t("drills.earlier")}</Button>
            )}
        </section>
    );
}

function Result({ result }: { result: DrillResult }) {
    const t = useTranslation();
    const language = useLanguage();
    const { outcome, kind, pause_ms, lost } = result;
    const hasStarted = outcome !== "skipped" && outcome !== "cancelled";
    const sentences = [
        hasStarted ? t(KINDS[kind].past) : t("drills.notStarted", { kind: t(KINDS[kind].name) }),
        ...result.unmet.map(({ condition }) => t(CONDITIONS[condition])),
        typeof pause_ms === "number" && t("drills.pause", { pause: formatPause(pause_ms, language) }),
        result.exceeded_limit && t("drills.exceeded", { limit: formatPause(result.limit_ms, language) }),
        typeof lost === "number" && (lost === 0 ? t("drills.nothingLost") : t("drills.lost", { number: lost })),
        hasStarted && typeof lost !== "number" && t("drills.noResult"),
        result.node_missing && t("drills.nodeMissing"),
    ];
    return (
        <li className="drill-row" data-outcome={outcome}>
            <div className="grow">
                <div className="sm muted">{formatDateTime(result.at_ms, language)}</div>
                {sentences.filter(Boolean).join(" ")}
            </div>
            <span className={OUTCOMES[outcome].tag}>{t(OUTCOMES[outcome].words)}</span>
        </li>
    );
}

/** The blocks and reasons that clients have reported. */
import { useState } from "react";
import type { Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { PersonName } from "../parts/controls.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { REFRESH_MS, useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

/** A report that arrives later than this also shows the time of its arrival. */
const LATE_MS = 300_000;

export function ContentChecksPage() {
    const t = useTranslation();
    const api = useRecords();
    const [pages, setPages] = useState<readonly number[]>([]);
    const before = pages.at(-1);
    const { value, error } = useServerData(
        alertsApiOf,
        ["content checks", before],
        () => api.contentChecks(before),
        REFRESH_MS,
    );
    const next = value?.next;
    return (
        <Page back="records" title={t("contentRules.checks")}>
            <p className="muted al-narrow">{t("contentRules.checksHint")}</p>
            <ErrorLine error={error} />
            {value?.checks.length === 0 && <EmptyState title={t("contentRules.noChecks")} />}
            {value?.checks.map((listed) => (
                <CheckCard key={listed.position} listed={listed} />
            ))}
            <div className="row">
                {before && <Button onClick={() => setPages(pages.slice(0, -1))}>{t("contentRules.newer")}</Button>}
                {next && <Button onClick={() => setPages([...pages, next])}>{t("contentRules.older")}</Button>}
            </div>
        </Page>
    );
}

function CheckCard({ listed }: { listed: Schemas["ListedContentCheck"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const { check, recorded_at_ms } = listed;
    const isBlocked = check.outcome === "blocked";
    return (
        <section className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">
                    <Name of={listed.rule_name ?? t("contentRules.removedRule")} />
                </h2>
                <span className={isBlocked ? "tag urgent" : "tag info"}>
                    {t(isBlocked ? "contentRules.blocked" : "contentRules.reasonGiven")}
                </span>
            </div>
            {!isBlocked && (
                <p dir="auto">
                    <span className="lines">{check.reason || t("contentRules.erased")}</span>
                </p>
            )}
            <p className="sm muted">
                <PersonName id={listed.user_id} /> ·{" "}
                <span title={check.room_id}>
                    <Name of={listed.room_name ?? t("contentRules.unnamedRoom")} />
                </span>{" "}
                · {dateAndTime(check.checked_at_ms, language)}
                {recorded_at_ms - check.checked_at_ms > LATE_MS &&
                    ` · ${t("contentRules.reportedAt", { time: dateAndTime(recorded_at_ms, language) })}`}
            </p>
        </section>
    );
}

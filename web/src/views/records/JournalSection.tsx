/** The state of the journal, which copies archived rooms to storage that is written once. */
import { fetchJournalStatus, type JournalStatus } from "../../client/journal/api.ts";
import { dateAndTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { REFRESH_MS } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

const ALARMS = {
    stalled: "records.journalStalled",
    lock_broken: "records.journalLockBroken",
    timestamps_overdue: "records.journalTimestampsOverdue",
} as const;

export function JournalSection() {
    const t = useTranslation();
    const { sdk } = useClient();
    const { value, error } = useServerData(alertsApiOf, ["journal"], () => fetchJournalStatus(sdk), REFRESH_MS);
    return (
        <section className="card al-box al-narrow">
            <h2>{t("records.journal")}</h2>
            <ErrorLine error={error} />
            {value && !value.plan && <p className="muted">{t("records.noJournal")}</p>}
            {value?.plan && <Details status={value} plan={value.plan} />}
        </section>
    );
}

function Details({ status, plan }: { status: JournalStatus; plan: NonNullable<JournalStatus["plan"]> }) {
    const t = useTranslation();
    const language = useLanguage();
    const { complete_until_ms, probed_at_ms } = status;
    return (
        <>
            {status.paused && <p className="al-note urgent">{t("records.journalPaused")}</p>}
            {status.alarms.map((alarm) => (
                <p key={alarm} className="al-note urgent">
                    {t(ALARMS[alarm])}
                </p>
            ))}
            <p>
                {t("records.journalEntries", { count: status.entries })}{" "}
                {complete_until_ms && t("records.journalComplete", { time: dateAndTime(complete_until_ms, language) })}
            </p>
            {!plan.object_lock && <p>{t("records.journalNoLock")}</p>}
            {plan.object_lock && !probed_at_ms && <p>{t("records.journalLockUntested")}</p>}
            {status.lock_verified && probed_at_ms && (
                <p>{t("records.journalLockHeld", { time: dateAndTime(probed_at_ms, language) })}</p>
            )}
            {!plan.authority && <p>{t("records.journalNoAuthority")}</p>}
            {plan.authority && status.without_timestamp > 0 && (
                <p>{t("records.journalUnstamped", { count: status.without_timestamp })}</p>
            )}
            {status.errors.map((error) => (
                <p key={error} className="sm muted" lang="en">
                    {error}
                </p>
            ))}
            <p className="sm muted">{t("records.journalKey", { key: plan.public_key.replace(/.{8}(?=.)/g, "$& ") })}</p>
        </>
    );
}

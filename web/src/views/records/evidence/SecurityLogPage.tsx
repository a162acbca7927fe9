/** The security log: sign-ins, failed attempts, new devices and exports. */
import { useState } from "react";
import type { Schemas } from "../../../client/evidence/api.ts";
import { Button } from "../../../design/Button.tsx";
import { formatDateTime } from "../../../model/admin/format.ts";
import { Page } from "../../parts/Page.tsx";
import { PersonButton, PersonName } from "../../parts/controls.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { REFRESH_MS } from "../useRecords.ts";
import { KINDS } from "./labels.ts";
import { useEvidence } from "../../data/useEvidence.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import "./evidence.css";

export function SecurityLogPage() {
    const t = useTranslation();
    const language = useLanguage();
    const api = useEvidence();
    const [{ user, before }, setPage] = useState<{ user: string | null; before: number | null }>({
        user: null,
        before: null,
    });
    const { value, error } = useServerData(
        alertsApiOf,
        ["security log", user, before],
        () => api.securityLog(user, before),
        REFRESH_MS,
    );
    const forwarding = value?.forwarding;
    return (
        <Page
            back="records"
            title={t("evidence.securityLog")}
            actions={
                <>
                    {(user || before) && (
                        <Button onClick={() => setPage({ user: null, before: null })}>{t("evidence.showAll")}</Button>
                    )}
                    <PersonButton
                        label={t("evidence.choosePerson")}
                        withMe
                        onChoose={({ user_id }) => setPage({ user: user_id, before: null })}
                    />
                </>
            }
        >
            <p className="muted al-narrow">{t("evidence.securityHint")}</p>
            {value && (
                <p className="al-narrow">
                    {forwarding?.sent_at_ms
                        ? t("evidence.forwardedUpTo", {
                              collector: forwarding.collector,
                              entry: String(forwarding.security_entry),
                              time: formatDateTime(forwarding.sent_at_ms, language),
                          })
                        : t("evidence.notForwarded")}
                </p>
            )}
            <ErrorLine error={error} />
            {!!value?.entries.length && (
                <div className="card al-box al-narrow evidence-list">
                    {value.entries.map((entry) => (
                        <Entry key={entry.entry} {...entry} />
                    ))}
                    {value.next && (
                        <Button onClick={() => setPage({ user, before: value.next ?? null })}>
                            {t("evidence.earlier")}
                        </Button>
                    )}
                </div>
            )}
        </Page>
    );
}

function Entry({ entry, at_ms, kind, user_id, details }: Schemas["SecurityLogEntry"]) {
    const t = useTranslation();
    const language = useLanguage();
    const label = KINDS[kind];
    const subject = details.device ?? details.action;
    const counts = { failed: Number(details.failed ?? 0), limited: Number(details.limited ?? 0) };
    return (
        <div>
            <p>
                <b>{label ? t(label, counts) : kind}</b>
                {user_id && " · "}
                {user_id && <PersonName id={user_id} />}
            </p>
            <p className="sm muted">
                {entry} · {formatDateTime(at_ms, language, true)}
                {typeof subject === "string" && " · "}
                {typeof subject === "string" && <bdi>{subject}</bdi>}
            </p>
        </div>
    );
}

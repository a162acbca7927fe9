/** People whom somebody has to look after: those who need help, or whom the last update or the end has not reached. */
import { useState } from "react";
import type { Summary } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { RecipientTable } from "./Recipients.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";

const REFRESH_MS = 2_000;

interface Props {
    alert: Summary;
    filter: "need_help" | "untold";
    title: string;
    hint?: string;
}

export function Shortlist({ alert, filter, title, hint }: Props) {
    const t = useTranslation();
    const [from, setFrom] = useState("");
    const { value, error } = useServerData(
        alertsApiOf,
        ["shortlist", alert.id, filter, from],
        (api) => api.recipients(alert.id, { [filter]: "true", from, limit: "100" }),
        REFRESH_MS,
    );
    return (
        <div className="card al-box" role="group" aria-label={title}>
            <h2>{title}</h2>
            {hint && <p className="hint">{hint}</p>}
            <ErrorLine error={error} />
            {value?.recipients.length === 0 ? (
                <p className="muted">{t("alerts.nobody")}</p>
            ) : (
                <section className="al-scroll" aria-label={title} tabIndex={0}>
                    <RecipientTable alert={alert} recipients={value?.recipients ?? []} withChannels={false} />
                </section>
            )}
            {from && <Button onClick={() => setFrom("")}>{t("shell.back")}</Button>}
            {value?.next && <Button onClick={() => setFrom(value.next ?? "")}>{t("alerts.more")}</Button>}
        </div>
    );
}

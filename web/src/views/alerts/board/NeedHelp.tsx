/** The people who need help according to a check-in. */
import { useState } from "react";
import type { Summary } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { RecipientTable } from "./Recipients.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";

const REFRESH_MS = 2_000;

export function NeedHelp({ alert }: { alert: Summary }) {
    const t = useTranslation();
    const [from, setFrom] = useState("");
    const { value, error } = useServerData(
        alertsApiOf,
        from,
        (api) => api.recipients(alert.id, { need_help: "true", from, limit: "100" }),
        REFRESH_MS,
    );
    return (
        <div className="card al-box" role="group" aria-label={t("alerts.helpNeeded")}>
            <h2>{t("alerts.helpNeeded")}</h2>
            <ErrorLine error={error} />
            {value?.recipients.length === 0 ? (
                <p className="muted">{t("alerts.nobody")}</p>
            ) : (
                <RecipientTable alert={alert} recipients={value?.recipients ?? []} />
            )}
            {from && <Button onClick={() => setFrom("")}>{t("shell.back")}</Button>}
            {value?.next && <Button onClick={() => setFrom(value.next ?? "")}>{t("alerts.more")}</Button>}
        </div>
    );
}

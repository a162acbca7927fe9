/** What a source has reported. */
import { useId } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Dialog } from "../../../design/Dialog.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";

const REFRESH_MS = 10_000;

interface Props {
    title: string;
    load: (api: AlertsApi) => Promise<Schemas["SignalList"]>;
    onClose: () => void;
}

export function SignalsDialog({ title, load, onClose }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const { value, error } = useServerData(alertsApiOf, ["signals", useId()], load, REFRESH_MS);
    return (
        <Dialog title={title} closeLabel={t("shell.close")} onClose={onClose}>
            <ErrorLine error={error} />
            {value?.signals.length === 0 && <p className="muted">{t("alerts.noSignals")}</p>}
            {value?.signals.map(({ signal, at, active }) => (
                <div key={`${at} ${signal.key}`} className={`al-note ${active ? "urgent" : "offline"}`}>
                    <b>{signal.title}</b>
                    <p className="sm al-lines">
                        <span className="lines">{signal.text}</span>
                    </p>
                    <p className="sm">
                        {dateAndTime(at, language)} · {t(active ? "alerts.open" : "alerts.ended")}
                    </p>
                </div>
            ))}
        </Dialog>
    );
}

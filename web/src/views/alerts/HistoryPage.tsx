/** Alerts that are over, newest first. */
import { useState } from "react";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AlertLink } from "./AlertLink.tsx";
import { Page } from "../parts/Page.tsx";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

export function HistoryPage() {
    const t = useTranslation();
    return (
        <Page title={t("alerts.history")}>
            <div className="stack al-narrow">
                <HistoryFrom />
            </div>
        </Page>
    );
}

function HistoryFrom({ from }: { from?: number }) {
    const t = useTranslation();
    const [expanded, setExpanded] = useState(false);
    const { value, error } = useServerData(alertsApiOf, ["closed alerts", from], (api) => api.list(true, from));
    if (!value) return <ErrorLine error={error} />;
    if (!from && value.alerts.length === 0) return <EmptyState title={t("alerts.none")} />;
    return (
        <>
            {value.alerts.map((alert) => (
                <AlertLink key={alert.id} alert={alert} />
            ))}
            {value.next &&
                (expanded ? (
                    <HistoryFrom from={value.next} />
                ) : (
                    <Button onClick={() => setExpanded(true)}>{t("alerts.more")}</Button>
                ))}
        </>
    );
}

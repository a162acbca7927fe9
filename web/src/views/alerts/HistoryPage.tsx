/** Alerts that are over, newest first. */
import { useState } from "react";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AlertLink } from "./AlertLink.tsx";
import { AlertPage } from "./AlertPage.tsx";
import { useResource } from "./useAlerts.ts";

export function HistoryPage() {
    const t = useTranslation();
    return (
        <AlertPage title={t("alerts.history")}>
            <div className="stack al-narrow">
                <HistoryFrom />
            </div>
        </AlertPage>
    );
}

function HistoryFrom({ from }: { from?: number }) {
    const t = useTranslation();
    const [expanded, setExpanded] = useState(false);
    const { value, error } = useResource(`closed ${from}`, (api) => api.list(true, from));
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

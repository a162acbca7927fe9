/** People who are on their way do not look at the screen, so a withdrawal stays there until they confirm it. */
import { useEffect, useState } from "react";
import type { Summary } from "../../client/alerts/api.ts";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { AlertTitle } from "./AlertCard.tsx";
import { useInbox } from "../data/useAlerts.ts";

interface Props {
    alert: Summary;
    onConfirm: () => void;
}

/** An urgent or critical alert that this window has received, and that somebody else has withdrawn since. */
export function useWithdrawal(): Props | null {
    const entries = useInbox()?.entries;
    const me = useClient().session.userId;
    const [received, setReceived] = useState<readonly string[]>([]);
    useEffect(() => {
        if (!entries) return;
        const alerts = entries.map(({ alert }) => alert).filter(({ severity }) => severity !== "information");
        setReceived((before) =>
            alerts.filter(({ id, closure }) => !closure || before.includes(id)).map(({ id }) => id),
        );
    }, [entries]);
    const alert = entries?.find(
        ({ alert: { id, closure } }) => received.includes(id) && closure?.ending === "withdrawn" && closure.by !== me,
    )?.alert;
    return alert ? { alert, onConfirm: () => setReceived(received.filter((id) => id !== alert.id)) } : null;
}

export function Withdrawal({ alert, onConfirm }: Props) {
    const t = useTranslation();
    return (
        <section className="card al-card al-popup al-over" aria-label={t("alerts.withdrawn")}>
            <div className="al-head" role="alert">
                <p className="b">{t("alerts.disregard")}</p>
                <h2>
                    <AlertTitle of={alert} />
                </h2>
                {alert.closure?.note && <p dir="auto">{alert.closure.note}</p>}
            </div>
            <div className="al-answers">
                <Button onClick={onConfirm}>{t("timeline.understood")}</Button>
            </div>
        </section>
    );
}

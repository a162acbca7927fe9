/** An update, the state of a call for help, or the end of an alert, as a card above the page. */
import { createPortal } from "react-dom";
import type { News } from "../../client/alerts/news.ts";
import { Button } from "../../design/Button.tsx";
import { useInbox, useInboxStore } from "../data/useAlerts.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AlertTitle, UpdateList, toneOf } from "./AlertCard.tsx";
import { HelpStatus } from "./HelpStatus.tsx";
import { Undelivered } from "./offline/Undelivered.tsx";

const TEXTS = {
    update: { label: "alerts.update", headline: "alerts.hasNews" },
    help: { label: "alerts.yourCallForHelp", headline: "alerts.yourCallForHelp" },
    ended: { label: "alerts.ended", headline: "alerts.allClear" },
    withdrawn: { label: "alerts.withdrawn", headline: "alerts.disregard" },
} as const;

/** The end of one alert must not look like the end of all danger. */
function StillInForce() {
    const alerts = useInbox()?.entries.map(({ alert }) => alert) ?? [];

    return alerts
        .filter(({ closure, drill, severity }) => !closure && !drill && severity !== "information")
        .map(({ id, title }) => (
            <p key={id} className="al-note critical b">
                <Trans of="alerts.stillInForce" title={<bdi>{title}</bdi>} />
            </p>
        ));
}

/** On a locked computer, anybody could speak for the recipient, so it asks nothing there. */
export function NewsCard({ entry, kind, isLocked = false }: News & { isLocked?: boolean }) {
    const t = useTranslation();
    const { news } = useInboxStore();
    const { alert } = entry;

    return createPortal(
        <section
            className={`card al-card al-popup ${alert.closure ? "al-over" : ""}`}
            aria-label={t(TEXTS[kind].label)}
        >
            <div className={`al-head ${alert.closure ? "" : toneOf(alert)}`} role="alert">
                <p className="b">{t(TEXTS[kind].headline)}</p>
                <h2>
                    <AlertTitle of={alert} />
                </h2>
                {!alert.closure && <UpdateList updates={alert.updates} />}
                {alert.closure?.note && (
                    <p dir="auto">
                        <span className="lines">{alert.closure.note}</span>
                    </p>
                )}
            </div>
            <div className="al-answers">
                {alert.closure && <StillInForce />}
                {!isLocked && <Undelivered subject={alert.id} />}
                {!isLocked && <HelpStatus entry={entry} />}
                <Button onClick={() => news.confirm(entry)}>
                    {t(kind === "help" ? "shell.close" : "timeline.understood")}
                </Button>
            </div>
        </section>,
        document.body,
    );
}

/** Alerts on a locked shared computer. Everybody nearby hears and reads them, but only their recipient can answer. */
import { VolumeX } from "lucide-react";
import { useEffect, useRef, useState } from "react";
import { createPortal } from "react-dom";
import type { InboxEntry } from "../../client/alerts/api.ts";
import { needsAnswer } from "../../client/alerts/inbox.ts";
import { Button } from "../../design/Button.tsx";
import { useTranslation } from "../useTranslation.ts";
import { AlertHead, SentBy } from "./AlertCard.tsx";
import { useMayTakeOver } from "./ownAlerts.ts";
import { startSiren } from "./siren.ts";
import { useInbox, useInboxStore } from "../data/useAlerts.ts";
import { usePollingInOutage } from "./useOutage.ts";
import { roundOf } from "../../client/alerts/news.ts";
import { useStore } from "../../design/useStore.ts";
import { Recording } from "./ListenButton.tsx";
import { NewsCard } from "./NewsCard.tsx";
import "./alertCard.css";

const rankOf = ({ alert }: InboxEntry): number => 2 * Number(alert.drill) + Number(alert.severity !== "critical");

export default function LockedAlerts() {
    const inbox = useInbox();
    const news = useStore(useInboxStore().news).find(
        ({ kind, entry }) => kind !== "help" || entry.alert.updates.length > 0,
    );
    usePollingInOutage();
    const [dismissed, setDismissed] = useState<readonly string[]>([]);
    const waiting = inbox?.entries.filter(needsAnswer) ?? [];
    const mayTakeOver = useMayTakeOver(waiting);
    const [entry] = waiting
        .filter((one) => mayTakeOver(one) && ["critical", "urgent"].includes(one.alert.severity))
        .filter((one) => !dismissed.includes(roundOf(one)))
        .sort((one, other) => rankOf(one) - rankOf(other));
    if (!entry)
        return news && <NewsCard entry={news.entry} kind={news.kind === "help" ? "update" : news.kind} isLocked />;
    const dismiss = (): void => setDismissed([...dismissed, roundOf(entry)]);
    return createPortal(<LockedAlert key={roundOf(entry)} entry={entry} onDismiss={dismiss} />, document.body);
}

function LockedAlert({
    entry: { alert, deputy_of: deputyOf },
    onDismiss,
}: {
    entry: InboxEntry;
    onDismiss: () => void;
}) {
    const t = useTranslation();
    const dialog = useRef<HTMLDialogElement>(null);
    const [silent, setSilent] = useState(alert.silent);
    useEffect(() => (silent ? undefined : startSiren(alert.drill)), [silent, alert.drill]);
    useEffect(() => {
        dialog.current?.showModal();
        dialog.current?.querySelector("h2")?.focus();
    }, []);
    return (
        <dialog
            ref={dialog}
            className="al-full"
            role="alertdialog"
            // As in AlertLayer.tsx.
            aria-live="off"
            aria-label={alert.title}
            onClose={onDismiss}
        >
            <AlertHead of={alert}>
                <SentBy alert={alert} deputyOf={deputyOf} />
            </AlertHead>
            <div className="al-answers">
                <Recording alert={alert} onPlay={() => setSilent(true)} />
                <Button variant="primary" size="big" onClick={() => dialog.current?.close()}>
                    {t("alerts.unlockToAnswer")}
                </Button>
                <div className="row wrap">
                    <Button variant="plain" disabled={silent} onClick={() => setSilent(true)}>
                        <VolumeX className="i" aria-hidden="true" />
                        {t("alerts.silence")}
                    </Button>
                </div>
            </div>
        </dialog>
    );
}

/**
 * Critical alerts fill the window, above everything else and regardless of quiet hours, until they are answered.
 * Urgent ones are a card above the page, and so are news and the user's own critical alerts.
 */
import { VolumeX } from "lucide-react";
import { useEffect, useRef, useState, type KeyboardEvent } from "react";
import { createPortal } from "react-dom";
import type { InboxEntry } from "../../client/alerts/api.ts";
import { needsAnswer } from "../../client/alerts/inbox.ts";
import { countUnseen } from "../../client/alerts/notices.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { soundBlocked } from "../notifications/speaker.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { AlertHead, SentBy } from "./AlertCard.tsx";
import { alertBadge } from "../state/alertBadge.ts";
import { seesAlertSetup } from "../state/seesAlertSetup.ts";
import { useMayTakeOver } from "./ownAlerts.ts";
import { startSiren } from "./siren.ts";
import { useInboxStore, useInbox, useQueue, useSeen, useServiceMessages } from "../data/useAlerts.ts";
import { usePollingInOutage } from "./useOutage.ts";
import { needsHelp, roundOf, type News } from "../../client/alerts/news.ts";
import { Recording } from "./ListenButton.tsx";
import { NewsCard } from "./NewsCard.tsx";
import { useProfileLanguage } from "../data/useProfileLanguage.ts";
import { waitingAnswer } from "../../client/alerts/actionQueue.ts";
import { serverNow } from "../../client/serverTime.ts";
import { HelpStatus } from "./HelpStatus.tsx";
import { StaleNote } from "./offline/AsOf.tsx";
import { EmergencyCall } from "./offline/EmergencyCall.tsx";
import { Undelivered, useUndelivered } from "./offline/Undelivered.tsx";
import { useAnswerButton, useStaleSince } from "./offline/useAnswer.ts";
import "./alertCard.css";

/** A click or key that was meant for the page below must not answer. */
const ARMING_MS = 800;

/** The news to show. On the pages of alerts, only a call for help is worth covering them. */
function useNews(): News | undefined {
    const { news } = useInboxStore();
    const all = useStore(news);
    const route = useStore(router);

    const onBoard = all.find(
        ({ entry }) =>
            route.page === "alerts" && route.section === "board" && route.item === entry.alert.id && !needsHelp(entry),
    );
    useEffect(() => {
        if (onBoard) news.confirm(onBoard.entry);
    }, [news, onBoard]);

    if (route.page !== "alerts") return all[0];
    return route.section === "inbox" ? undefined : all.find(({ entry }) => needsHelp(entry));
}

export default function AlertLayer() {
    const inbox = useInbox();
    usePollingInOutage();
    useProfileLanguage();
    const route = useStore(router);
    // Alerts to everybody also go to the account of a wall display, where nobody would answer them.
    const isWallDisplay = inbox?.roles.auditor && route.page === "alerts" && route.section === "wall";
    const waiting = inbox && !isWallDisplay ? inbox.entries.filter(needsAnswer) : [];
    const [postponed, setPostponed] = useState<readonly string[]>([]);
    const [silenced, setSilenced] = useState<readonly string[]>([]);
    const news = useNews();
    const mayTakeOver = useMayTakeOver(waiting);
    const store = useInboxStore();
    const actions = useStore(useQueue());
    const isAnswered = ({ alert }: InboxEntry): boolean => !!waitingAnswer(actions, alert.id);
    const hasExpired = ({ alert }: InboxEntry): boolean => store.isRestored && alert.expires_at < serverNow();
    // An answer that waits must not hide the next alert.
    const byAnswer = (one: InboxEntry, other: InboxEntry): number =>
        Number(isAnswered(one)) - Number(isAnswered(other));
    const due = waiting.filter((entry) => !postponed.includes(roundOf(entry)) && !hasExpired(entry)).sort(byAnswer);
    const critical = due
        .filter((entry) => entry.alert.severity === "critical" && mayTakeOver(entry))
        .sort((one, other) => byAnswer(one, other) || Number(one.alert.drill) - Number(other.alert.drill));
    // A stored alert has sounded before, and may be over.
    const audible = critical.find(
        (entry) => !store.isRestored && !isAnswered(entry) && !entry.alert.silent && !silenced.includes(roundOf(entry)),
    );
    const drill = audible?.alert.drill;
    useEffect(() => (drill === undefined ? undefined : startSiren(drill)), [drill]);
    const messages = useStore(useServiceMessages()).all;
    const unseen = isWallDisplay ? 0 : countUnseen(messages, inbox?.entries ?? []);
    useEffect(() => alertBadge.set(unseen), [unseen]);
    useEffect(() => seesAlertSetup.set(inbox?.can_see_setup === true), [inbox]);
    const isBlocked = useStore(soundBlocked);
    useEffect(() => {
        for (const { alert } of waiting)
            if (alert.severity !== "information" && !alert.silent) store.reportSound(alert.id, isBlocked);
    });
    const [first] = critical;
    if (!first) {
        const cards = due.filter((entry) => entry.alert.severity !== "information");
        const urgent = cards.find(mayTakeOver) ?? cards[0];
        const isHelpFirst =
            news && urgent && needsHelp(news.entry) && (urgent.alert.severity !== "critical" || isAnswered(urgent));
        const isNewsFirst = news && (!urgent || isHelpFirst || (urgent.alert.drill && !news.entry.alert.drill));
        if (isNewsFirst) return <NewsCard key={news.entry.alert.id} {...news} />;
        // The pages of alerts lead to the inbox, and must stay free for those who send and manage.
        if (!urgent || route.page === "alerts") return null;
        const postpone = () => setPostponed([...postponed, roundOf(urgent)]);
        return createPortal(<UrgentAlert key={urgent.alert.id} entry={urgent} onPostpone={postpone} />, document.body);
    }
    return createPortal(
        <FullScreenAlert
            key={first.alert.id}
            entry={first}
            count={critical.length}
            onSilence={audible && (() => setSilenced(critical.map(roundOf)))}
            onPostpone={() => setPostponed([...postponed, roundOf(first)])}
        />,
        document.body,
    );
}

interface Props {
    entry: InboxEntry;
    count: number;
    onSilence?: () => void;
    onPostpone: () => void;
}

/** A warning moves the buttons, so a second tap on "I need help" could hit another answer. */
function useArmed({ alert }: InboxEntry): boolean {
    const warnings = useUndelivered(alert.id).length;
    const [armedWith, setArmedWith] = useState<number | null>(null);
    useEffect(() => {
        const timer = setTimeout(() => setArmedWith(warnings), ARMING_MS);
        return () => clearTimeout(timer);
    }, [warnings]);
    return armedWith === warnings;
}

/** It does not take the focus, so that people can finish what they are typing. */
function UrgentAlert({ entry, onPostpone }: Pick<Props, "entry" | "onPostpone">) {
    const t = useTranslation();
    const answerButton = useAnswerButton(entry.alert);
    const isUndelivered = useUndelivered(entry.alert.id).length > 0;
    const staleSince = useStaleSince();
    const armed = useArmed(entry);
    const { alert } = entry;
    useSeen(entry);
    return (
        <section className="card al-card al-popup" aria-label={alert.title}>
            <div role="alert">
                <AlertHead of={alert}>
                    <SentBy alert={alert} deputyOf={entry.deputy_of} />
                </AlertHead>
            </div>
            <div className="al-answers">
                <Undelivered subject={alert.id} />
                <HelpStatus entry={entry} />
                <Recording alert={alert} />
                {alert.answers.map((answer, index) => (
                    <Button key={answer} disabled={!armed} {...answerButton(index + 1)}>
                        {answer}
                    </Button>
                ))}
                {staleSince !== null && <StaleNote time={staleSince} />}
                {(isUndelivered || staleSince !== null) && (
                    <Button onClick={() => router.go({ page: "alerts", section: "folder" })}>{t("link.folder")}</Button>
                )}
                <Button variant="plain" onClick={onPostpone}>
                    {t(isUndelivered ? "shell.close" : "alerts.later")}
                </Button>
            </div>
        </section>
    );
}

function FullScreenAlert({ entry, count, onSilence, onPostpone }: Props) {
    const t = useTranslation();
    const inbox = useInboxStore();
    const { session } = useClient();
    const answerButton = useAnswerButton(entry.alert);
    const isUndelivered = useUndelivered(entry.alert.id).length > 0;
    const staleSince = useStaleSince();
    const isBlocked = useStore(soundBlocked);
    const dialog = useRef<HTMLDialogElement>(null);
    const armed = useArmed(entry);
    const { alert } = entry;
    useSeen(entry);
    useEffect(() => {
        dialog.current?.showModal();
        dialog.current?.querySelector("h2")?.focus();
    }, []);
    // The warning appears above the answers, which can be outside a small screen.
    useEffect(() => {
        if (isUndelivered) dialog.current?.querySelector(".al-undelivered")?.scrollIntoView({ block: "center" });
    }, [isUndelivered]);
    const openFolder = (): void => {
        onPostpone();
        router.go({ page: "alerts", section: "folder" });
    };
    const isCutOff = isUndelivered || staleSince !== null;
    // The alert must not lock out those who have to manage it, or those whose answer does not get through.
    const canPostpone = isCutOff || inbox.getSnapshot()?.roles.officer || alert.sender.user_id === session.userId;
    return (
        <dialog
            ref={dialog}
            className="al-full"
            role="alertdialog"
            // A dialog that opens below hides everything else from screen readers, except what has this attribute.
            aria-live="off"
            aria-label={alert.drill ? `${t("alerts.drillMark")} ${alert.title}` : alert.title}
            onClose={(event) => event.currentTarget.showModal()}
            onKeyDown={chooseByDigit}
        >
            <AlertHead of={alert}>
                <SentBy alert={alert} deputyOf={entry.deputy_of} />
                {isBlocked && !alert.silent && <p className="b">{t("link.soundBlocked")}</p>}
                {count > 1 && <p className="b">{t("alerts.firstOf", { total: count })}</p>}
            </AlertHead>
            <div className="al-answers">
                <Undelivered subject={alert.id} />
                <HelpStatus entry={entry} />
                <Recording alert={alert} onPlay={onSilence} />
                {alert.answers.map((answer, index) => (
                    <Button
                        key={answer}
                        variant={index === 0 && !isUndelivered ? "primary" : "default"}
                        size="big"
                        data-digit={index + 1}
                        disabled={!armed}
                        {...answerButton(index + 1)}
                    >
                        <kbd>{index + 1}</kbd>
                        {answer}
                    </Button>
                ))}
                {staleSince !== null && !isUndelivered && (
                    <>
                        <StaleNote time={staleSince} />
                        <EmergencyCall />
                    </>
                )}
                <div className={isCutOff ? "row wrap al-exits" : "row wrap"}>
                    {isCutOff && <Button onClick={openFolder}>{t("link.folder")}</Button>}
                    {(onSilence || !(alert.silent || isCutOff)) && (
                        <Button variant="plain" disabled={!onSilence} onClick={onSilence}>
                            <VolumeX className="i" aria-hidden="true" />
                            {t("alerts.silence")}
                        </Button>
                    )}
                    {canPostpone && (
                        <Button variant="plain" className="end" onClick={onPostpone}>
                            {t(isUndelivered ? "shell.close" : "alerts.later")}
                        </Button>
                    )}
                </div>
            </div>
        </dialog>
    );
}

let lastCharacterAt = 0;

/** A digit after a pause selects an answer, and Enter confirms it. Typing a text takes the selection back. */
function chooseByDigit(event: KeyboardEvent<HTMLElement>): void {
    event.stopPropagation();
    if (event.key === "Escape") event.preventDefault();
    if (event.key.length > 1 || event.ctrlKey || event.metaKey || event.target instanceof HTMLInputElement) return;
    const selects = /[1-9]/.test(event.key) && event.timeStamp - lastCharacterAt > ARMING_MS;
    lastCharacterAt = event.timeStamp;
    event.preventDefault();
    event.currentTarget.querySelector<HTMLElement>(selects ? `[data-digit="${event.key}"]` : "h2")?.focus();
}

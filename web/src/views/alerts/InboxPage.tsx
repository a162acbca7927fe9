/** The alerts and notices to this user. An answer can be changed until the alert is over. */
import type { InboxEntry } from "../../client/alerts/api.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { useTranslation } from "../useTranslation.ts";
import { enterMeeting } from "../meetings/meetingView.ts";
import { AlertHead, SentBy, AlertState } from "./AlertCard.tsx";
import { Page } from "../parts/Page.tsx";
import { SignalsButton } from "./integrations/SignalsButton.tsx";
import { useInbox, useSeen } from "../data/useAlerts.ts";
import { HelpStatus } from "./HelpStatus.tsx";
import { Recording } from "./ListenButton.tsx";
import { MutedNotices } from "./MutedNotices.tsx";
import { EarlierNotices, FreshNotices, useNotices } from "./Notices.tsx";
import { StaleNote } from "./offline/AsOf.tsx";
import { useAnswerButton, useStaleSince } from "./offline/useAnswer.ts";

export function InboxPage() {
    const t = useTranslation();
    const staleSince = useStaleSince();
    // An answer must not move another alert under the pointer.
    const entries = [...(useInbox()?.entries ?? [])].sort(
        ({ alert: one }, { alert: other }) => other.raised_at - one.raised_at,
    );
    const { fresh, earlier } = useNotices();
    const cards = (isOver: boolean) =>
        entries
            .filter(({ alert }) => !!alert.closure === isOver)
            .map((entry) => <Entry key={entry.alert.id} entry={entry} />);
    return (
        <Page title={t("alerts.inbox")}>
            {staleSince !== null && <StaleNote time={staleSince} />}
            <MutedNotices />
            {entries.length + fresh.length === 0 && staleSince === null && (
                <EmptyState title={t("alerts.none")}>{t("alerts.noneText")}</EmptyState>
            )}
            {cards(false)}
            <FreshNotices notices={fresh} />
            <EarlierNotices notices={earlier} />
            {cards(true)}
        </Page>
    );
}

function Entry({ entry }: { entry: InboxEntry }) {
    const t = useTranslation();
    const answerButton = useAnswerButton(entry.alert);
    const { alert, answer, meeting_link: link } = entry;
    useSeen(entry);
    return (
        <article className={alert.closure ? "card al-card al-narrow al-over" : "card al-card al-narrow"}>
            <AlertHead of={alert}>
                <SentBy alert={alert} deputyOf={entry.deputy_of} />
            </AlertHead>
            <div className="al-answers">
                <AlertState alert={alert} />
                <HelpStatus entry={entry} />
                <Recording alert={alert} />
                {link && (
                    <Button variant="primary" size="big" onClick={() => enterMeeting(link)}>
                        {t("alerts.joinMeeting")}
                    </Button>
                )}
                {!alert.closure &&
                    alert.answers.map((text, index) => (
                        <Button
                            key={text}
                            size="big"
                            aria-pressed={answer?.choice === index + 1}
                            {...answerButton(index + 1)}
                        >
                            {text}
                        </Button>
                    ))}
                <SignalsButton alert={alert} />
                <p role="status">
                    {answer && t("alerts.yourAnswer", { answer: alert.answers[answer.choice - 1] ?? "" })}
                </p>
            </div>
        </article>
    );
}

/** The live board of an alert, with the actions of its sender and of officers. */
import { useState } from "react";
import { isFromSource, type Board } from "../../../client/alerts/api.ts";
import { needsAnswer } from "../../../client/alerts/inbox.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { SeverityIcon, AlertTitle, SentBy } from "../AlertCard.tsx";
import { SignalsButton } from "../integrations/SignalsButton.tsx";
import { Page } from "../../parts/Page.tsx";
import { MeetingButton } from "../MeetingButton.tsx";
import { TakenSteps } from "../StepList.tsx";
import { FailingProviders } from "./FailingProviders.tsx";
import { Freshness, Figures, Departments, Curve, Notices } from "./Figures.tsx";
import { NeedHelp } from "./NeedHelp.tsx";
import { OwnAnswer } from "./OwnAnswer.tsx";
import { Recipients } from "./Recipients.tsx";
import { ReportButtons } from "./Report.tsx";
import { Sites } from "./Sites.tsx";
import { FormDialog } from "../../parts/controls.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";

const REFRESH_MS = 1_000;

export function BoardPage({ id }: { id: string }) {
    const t = useTranslation();
    const inbox = useInbox();
    const roles = inbox?.roles;
    const unanswered = inbox?.entries.find((entry) => entry.alert.id === id && needsAnswer(entry));
    const { session } = useClient();
    const { value: board, at, error } = useServerData(alertsApiOf, id, (api) => api.board(id), REFRESH_MS);
    if (!board)
        return (
            <Page title={t("shell.alerts")}>
                <ErrorLine error={error} />
            </Page>
        );
    const { alert } = board;
    const responsible =
        isFromSource(alert) || /^(@_alerts|site):/.test(alert.sender.user_id) ? board.duty_officer : alert.sender;
    const canManage = !!roles && (roles.officer || (roles.sender !== null && responsible.user_id === session.userId));
    return (
        <Page
            title={<AlertTitle of={alert} />}
            icon={<SeverityIcon of={alert} />}
            subtitle={<SentBy alert={alert} />}
            actions={canManage && <BoardActions board={board} />}
        >
            <div className="row wrap">
                <p className="grow al-text" dir="auto">
                    {alert.text}
                </p>
                <SignalsButton alert={alert} />
                <Freshness at={at} />
            </div>
            <Sites sites={board.sites} />
            {roles?.officer && !alert.closure && <FailingProviders />}
            <Notices board={board} />
            {unanswered && <OwnAnswer entry={unanswered} />}
            {board.check_in && <NeedHelp alert={alert} />}
            <Recipients board={board} canAnswer={canManage && !alert.closure} />
            <Figures board={board} at={at} />
            <div className="al-columns">
                <div className="card al-box">
                    <h2>{t("alerts.curve")}</h2>
                    <Curve board={board} />
                    <TakenSteps board={board} />
                </div>
                <div className="card">
                    <Departments departments={board.departments} />
                </div>
            </div>
            <div className="row wrap">
                <ReportButtons id={id} />
                <Link to={{ page: "alerts", section: "wall", item: id }} className="btn">
                    {t("alerts.wall")}
                </Link>
            </div>
        </Page>
    );
}

const CLOSING_TEXTS = {
    end: { label: "alerts.end", hint: "alerts.endHint" },
    withdraw: { label: "alerts.withdraw", hint: "alerts.withdrawHint" },
} as const;

function BoardActions({ board }: { board: Board }) {
    const t = useTranslation();
    const [closing, setClosing] = useState<keyof typeof CLOSING_TEXTS | null>(null);
    /** The number of steps when the dialog opened: the timer may take the next one in the meantime. */
    const [escalating, setEscalating] = useState<number | null>(null);
    const [note, setNote] = useState("");
    const { id, closure } = board.alert;
    return (
        <>
            {closure?.ending !== "withdrawn" && (
                <MeetingButton
                    isOpen={typeof board.meeting_links_unsent === "number"}
                    open={(api) => api.openMeeting(id)}
                />
            )}
            {board.next_step_at && (
                <Button onClick={() => setEscalating(board.steps_at.length)}>{t("alerts.escalate")}</Button>
            )}
            {!closure && <Button onClick={() => setClosing("end")}>{t("alerts.end")}</Button>}
            {closure?.ending !== "withdrawn" && (
                <Button variant="outline-critical" onClick={() => setClosing("withdraw")}>
                    {t("alerts.withdraw")}
                </Button>
            )}
            {escalating !== null && (
                <FormDialog
                    title={t("alerts.confirmEscalate")}
                    label={t("alerts.escalate")}
                    submit={(api) => api.escalate(id, escalating)}
                    onClose={() => setEscalating(null)}
                >
                    <TakenSteps board={board} />
                </FormDialog>
            )}
            {closing && (
                <FormDialog
                    title={t(CLOSING_TEXTS[closing].label)}
                    label={t(CLOSING_TEXTS[closing].label)}
                    critical={closing === "withdraw"}
                    submit={(api) => api.close(id, closing, note)}
                    onClose={() => setClosing(null)}
                >
                    <p>{t(CLOSING_TEXTS[closing].hint)}</p>
                    <Field
                        label={t("alerts.note")}
                        maxLength={300}
                        value={note}
                        onChange={(event) => setNote(event.target.value)}
                    />
                </FormDialog>
            )}
        </>
    );
}

/** The live board of an alert, with the actions of its sender and of officers. A phone shows the people first. */
import { useState } from "react";
import type { Board } from "../../../client/alerts/api.ts";
import { needsAnswer } from "../../../client/alerts/inbox.ts";
import { PHONE, useMedia } from "../../../design/useMedia.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { SeverityIcon, AlertTitle, SentBy, UpdateList } from "../AlertCard.tsx";
import { SignalsButton } from "../integrations/SignalsButton.tsx";
import { Page } from "../../parts/Page.tsx";
import { TakenSteps } from "../StepList.tsx";
import { FailingProviders } from "./FailingProviders.tsx";
import { Freshness, Figures, Departments, Curve, Notices, Headcount, helpCount } from "./Figures.tsx";
import { Shortlist } from "./Shortlist.tsx";
import { OwnAnswer } from "./OwnAnswer.tsx";
import { Recipients } from "./Recipients.tsx";
import { ReportButtons } from "./Report.tsx";
import { SitesLeftOut, UnknownAtSite } from "../SiteGaps.tsx";
import { Sites } from "./Sites.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { Recording } from "../ListenButton.tsx";
import { ActionButtons, ActionDialog, type BoardAction } from "./actions.tsx";

const REFRESH_MS = 1_000;
/** For these senders, the duty officer is responsible. */
const AUTOMATIC_SENDER = /^(@_alerts|site|source|place|phone):/;

export function BoardPage({ id }: { id: string }) {
    const t = useTranslation();
    const { value: board, at, error } = useServerData(alertsApiOf, ["board", id], (api) => api.board(id), REFRESH_MS);
    if (!board)
        return (
            <Page title={t("shell.alerts")}>
                <ErrorLine error={error} />
            </Page>
        );
    return <LiveBoard board={board} at={at} />;
}

function LiveBoard({ board, at }: { board: Board; at: number }) {
    const t = useTranslation();
    const inbox = useInbox();
    const { session } = useClient();
    const isPhone = useMedia(PHONE);
    const [action, setAction] = useState<BoardAction | null>(null);
    const { alert } = board;

    const roles = inbox?.roles;
    const responsible = AUTOMATIC_SENDER.test(alert.sender.user_id) ? board.duty_officer : alert.sender;
    const canManage = !!roles && (roles.officer || (roles.sender !== null && responsible.user_id === session.userId));
    const buttons = canManage && <ActionButtons board={board} onChoose={setAction} />;

    return (
        <Page
            title={<AlertTitle of={alert} />}
            icon={<SeverityIcon of={alert} />}
            subtitle={
                <>
                    <SentBy alert={alert} />
                    <Freshness at={at} hasEnded={!!alert.closure} />
                </>
            }
            actions={!isPhone && buttons}
        >
            <Headcount board={board} />
            {!isPhone && <Content board={board} />}
            <Sites sites={board.sites} />
            {board.sites.map(({ server, name, unknown }) => (
                <UnknownAtSite key={server} site={name} unknown={unknown} />
            ))}
            <SitesLeftOut steps={board.steps} />
            {roles?.officer && !alert.closure && <FailingProviders />}
            <Notices board={board} />
            {helpCount(board) > 0 && <Shortlist alert={alert} filter="need_help" title={t("alerts.helpNeeded")} />}
            {alert.closure && <Untold board={board} />}
            <Recipients board={board} canAnswer={canManage && !alert.closure} />
            {isPhone && buttons && <div className="row wrap">{buttons}</div>}
            {isPhone && <Content board={board} />}
            {alert.updates.length > 0 && <UpdateList updates={alert.updates} />}
            {!alert.closure && <Untold board={board} />}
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
                <ReportButtons id={alert.id} />
                <Link to={{ page: "alerts", section: "wall", item: alert.id }} className="btn">
                    {t("alerts.wall")}
                </Link>
            </div>
            {action && <ActionDialog action={action} board={board} onClose={() => setAction(null)} />}
        </Page>
    );
}

/** What the alert says, and the user's own answer if it is missing. */
function Content({ board: { alert, incident } }: { board: Board }) {
    const t = useTranslation();
    const unanswered = useInbox()?.entries.find((entry) => entry.alert.id === alert.id && needsAnswer(entry));

    return (
        <>
            <div className="row wrap">
                <p className="al-text" dir="auto">
                    <span className="lines">{alert.text}</span>
                </p>
                <Recording alert={alert} />
                <SignalsButton alert={alert} />
                {incident && (
                    <Link to={{ page: "alerts", section: "incidents", item: incident }} className="btn">
                        {t("alerts.toIncident")}
                    </Link>
                )}
            </div>
            {unanswered && <OwnAnswer entry={unanswered} />}
        </>
    );
}

function Untold({ board: { alert, untold: count } }: { board: Board }) {
    const t = useTranslation();
    const title = t(alert.closure ? "alerts.untoldEnd" : "alerts.untoldUpdate", { count });
    return count > 0 && <Shortlist alert={alert} filter="untold" title={title} hint={t("alerts.untoldHint")} />;
}

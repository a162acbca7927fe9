/** The lists of requests. */
import { useState } from "react";
import { decode, type ApprovalRequest, type Schemas } from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { listTime } from "../../model/time.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { Link } from "../Link.tsx";
import { useNow } from "../rooms/useNow.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { Page } from "./forms.tsx";
import { PolicyName, Requester, StateTag } from "./parts.tsx";
import { useApprovals } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

type Summary = Schemas["Summary"];

export function InboxPage({ inbox, error }: { inbox: Schemas["Inbox"] | null; error: TranslationKey | null }) {
    const t = useTranslation();
    return (
        <Page title={t("approvals.inbox")}>
            <ErrorLine error={error} />
            {inbox?.requests.length === 0 && <EmptyState title={t("approvals.none")} />}
            {inbox?.requests.map((summary) => (
                <RequestLink key={summary.id} summary={summary} myTurn />
            ))}
        </Page>
    );
}

export function HistoryPage({ waiting }: { waiting: Summary[] }) {
    const t = useTranslation();
    return (
        <Page title={t("approvals.history")}>
            <History waiting={waiting} />
        </Page>
    );
}

function History({ from, waiting }: { from?: number; waiting: Summary[] }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const [more, setMore] = useState(false);
    const { value, error } = useServerData(alertsApiOf, ["approvals history", from], () => approvals.list(from));
    if (!value) return <ErrorLine error={error} />;
    return (
        <>
            {!from && value.requests.length === 0 && <EmptyState title={t("approvals.none")} />}
            {value.requests.map((summary) => (
                <RequestLink key={summary.id} summary={summary} myTurn={waiting.some(({ id }) => id === summary.id)} />
            ))}
            {value.next &&
                (more ? (
                    <History from={value.next} waiting={waiting} />
                ) : (
                    <Button className="al-narrow" onClick={() => setMore(true)}>
                        {t("alerts.more")}
                    </Button>
                ))}
        </>
    );
}

function RequestLink({ summary, myTurn }: { summary: Summary; myTurn: boolean }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const request = decode<ApprovalRequest>(summary.payload);
    const content = useServerData(alertsApiOf, ["text of an approval", summary.id], () =>
        approvals.textOf(request, summary),
    ).value;
    const time = listTime(request.created_at, useNow(), useLanguage());
    return (
        <Link
            to={{ page: "approvals", section: "request", item: summary.id }}
            className="card al-tile al-narrow ap-link"
        >
            <span className="grow">
                <b>{content && typeof content !== "string" ? content.text.split("\n")[0] : t("approvals.request")}</b>
                <span className="sm muted">
                    {time} · <PolicyName id={summary.id} name={summary.policy_name} /> · <Requester request={request} />
                </span>
            </span>
            <StateTag state={summary.state} myTurn={myTurn} />
        </Link>
    );
}

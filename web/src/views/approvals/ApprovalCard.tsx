/** A request in the timeline. Only the message that a request names becomes a card, so that nobody can imitate one. */
import { Signature } from "lucide-react";
import type { ReactNode } from "react";
import { serverNow } from "../../client/serverTime.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PolicyName, SignedText, StateTag } from "./parts.tsx";
import { useRequest } from "./useApprovals.ts";

/** The message is sent before the request. */
const EXPECTED_MS = 60_000;

export default function ApprovalCard({ id, item, fallback }: { id: string; item: MessageItem; fallback: ReactNode }) {
    const t = useTranslation();
    const me = useClient().session.userId;
    const view = useRequest(id, serverNow() < item.at + EXPECTED_MS).value;
    if (!view || view === "unknown") return fallback;
    if (view.details.message?.event_id !== item.eventId || view.request.requester !== item.sender.id) return fallback;
    const myTurn = view.turn.includes(me);
    const done = view.decisions.filter(({ approves }) => approves).length;
    const needed = view.policy.groups.reduce((sum, group) => sum + group.needed, 0);
    return (
        <div className="card ap-card">
            <div className="row wrap">
                <Signature className="i" aria-hidden="true" />
                <PolicyName id={id} name={view.policy.name} className="grow" />
                <StateTag state={view.details.state} myTurn={myTurn} />
            </div>
            <SignedText content={view.content} />
            <div className="row wrap">
                <Link to={{ page: "approvals", section: "request", item: id }} className={myTurn ? "btn pri" : "btn"}>
                    {t(myTurn ? "approvals.review" : "approvals.details")}
                </Link>
                <span className="sm muted">{t("approvals.progress", { done, needed })}</span>
            </div>
        </div>
    );
}

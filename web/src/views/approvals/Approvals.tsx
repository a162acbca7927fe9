/** Approvals: requests, and the policies, keys and officers on which they rest. */
import { Archive, Inbox, KeyRound, ListChecks, Signature, Users, type LucideIcon } from "lucide-react";
import { useEffect } from "react";
import { OFFICERS, type Schemas } from "../../client/approvals/statements.ts";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useLatest, alertsApiOf } from "../data/useAlerts.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { approvalBadge } from "../state/approvalBadge.ts";
import { HistoryPage, InboxPage } from "./lists.tsx";
import { RequestPage } from "./RequestPage.tsx";
import SetupSection, { useSetup } from "./SetupSection.tsx";
import { REFRESH_MS, useApprovals } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import "../alerts/alertCard.css";
import "../alerts/alerts.css";

interface Place {
    section?: string;
    item?: string;
}

export default function Approvals({ section, item }: Place) {
    const t = useTranslation();
    const phone = useMedia(PHONE);
    const { value, error } = useServerData(
        alertsApiOf,
        ["approvals inbox", useStore(approvalBadge)],
        useApprovals().inbox,
        REFRESH_MS,
    );
    const inbox = useLatest(value);
    useEffect(() => {
        if (inbox?.in_use) approvalBadge.set(inbox.requests.length);
    }, [inbox]);
    const current = section ?? (phone ? "" : "inbox");
    // Key officers sign on these pages, and a policy concerns its people. If that is unknown, both are shown.
    const { value: loaded, failure } = useSetup(current);
    const setup = useLatest(loaded);
    const seesSetup = setup ? setup.can_see_keys : failure !== null;
    const hasPolicies = seesSetup || setup?.documents.some(({ id }) => id !== OFFICERS);
    const hasOfficers = seesSetup || setup?.documents.some(({ id, proposal }) => id === OFFICERS && proposal);
    const link = (to: string, label: TranslationKey, Icon: LucideIcon, badge = 0) => (
        <Link to={{ page: "approvals", section: to }} aria-current={to === current ? "page" : undefined}>
            <Icon className="i" aria-hidden="true" />
            {t(label)}
            {badge > 0 && <span className="badge end">{badge}</span>}
        </Link>
    );
    return (
        <div className="al">
            {(!phone || !section) && (
                <nav className="side" aria-label={t("shell.approvals")} tabIndex={-1} data-region="list">
                    <header>
                        <h2>{t("shell.approvals")}</h2>
                    </header>
                    <Link to={{ page: "approvals", section: "new" }} className="btn pri">
                        <Signature className="i" aria-hidden="true" />
                        {t("composer.approval")}
                    </Link>
                    <div className="nav">
                        {link("inbox", "approvals.inbox", Inbox, inbox?.requests.length)}
                        {link("history", "approvals.history", Archive)}
                        {link("keys", "approvals.keys", KeyRound)}
                        {hasPolicies && link("policies", "approvals.policies", ListChecks)}
                        {hasOfficers && link("officers", "approvals.officers", Users)}
                    </div>
                </nav>
            )}
            {current && (
                <Section key={`${current} ${item}`} section={current} item={item} inbox={inbox} error={error} />
            )}
        </div>
    );
}

function Section({
    section = "",
    item,
    inbox,
    error,
}: Place & { inbox: Schemas["Inbox"] | null; error: TranslationKey | null }) {
    if (section === "request" && item) return <RequestPage id={item} />;
    if (section === "history") return <HistoryPage waiting={inbox?.requests ?? []} />;
    if (["new", "policies", "policy", "keys", "officers"].includes(section))
        return <SetupSection section={section} item={item} />;
    return <InboxPage inbox={inbox} error={error} />;
}

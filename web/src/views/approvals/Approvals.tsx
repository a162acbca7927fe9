/** Approvals: requests, and the policies, keys and officers on which they rest. */
import { Archive, Inbox, KeyRound, ListChecks, Signature, Users, type LucideIcon } from "lucide-react";
import { useEffect } from "react";
import type { Schemas } from "../../client/approvals/statements.ts";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useLatest, alertsApiOf } from "../data/useAlerts.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { approvalBadge } from "../state/approvalBadge.ts";
import { AskPage } from "./AskPage.tsx";
import { Page } from "./forms.tsx";
import { KeysPage } from "./KeysPage.tsx";
import { HistoryPage, InboxPage } from "./lists.tsx";
import { OfficersPage } from "./OfficersPage.tsx";
import { PoliciesPage } from "./PoliciesPage.tsx";
import { PolicyEditor } from "./PolicyEditor.tsx";
import { RequestPage } from "./RequestPage.tsx";
import { REFRESH_MS, useApprovals } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import "../alerts/alertCard.css";
import "../alerts/alerts.css";

interface Place {
    section?: string;
    item?: string;
}

const SETUP_REFRESH_MS = 15_000;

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
                        {link("policies", "approvals.policies", ListChecks)}
                        {link("keys", "approvals.keys", KeyRound)}
                        {link("officers", "approvals.officers", Users)}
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

function SetupSection({ section, item }: Place) {
    const t = useTranslation();
    const { value: setup, error } = useServerData(
        alertsApiOf,
        ["approvals setup"],
        useApprovals().setup,
        SETUP_REFRESH_MS,
    );
    if (!setup)
        return (
            error && (
                <Page title={t("shell.approvals")}>
                    <ErrorLine error={error} />
                </Page>
            )
        );
    if (section === "new") return <AskPage setup={setup} room={item} />;
    if (section === "keys") return <KeysPage setup={setup} />;
    if (section === "officers") return <OfficersPage setup={setup} />;
    return section === "policy" && setup.is_officer ? (
        <PolicyEditor setup={setup} id={item} />
    ) : (
        <PoliciesPage setup={setup} />
    );
}

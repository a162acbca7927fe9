/** The pages that need the policies and officers. The administration shows the one that sets approvals up. */
import { useEffect } from "react";
import type { Schemas } from "../../client/approvals/statements.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import { useServerData, type ServerData } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { approvalBadge } from "../state/approvalBadge.ts";
import { useTranslation } from "../useTranslation.ts";
import { AskPage } from "./AskPage.tsx";
import { Page } from "./forms.tsx";
import { KeysPage } from "./KeysPage.tsx";
import { OfficersPage } from "./OfficersPage.tsx";
import { PoliciesPage } from "./PoliciesPage.tsx";
import { PolicyEditor } from "./PolicyEditor.tsx";
import { useApprovals } from "./useApprovals.ts";
import "../alerts/alertCard.css";
import "../alerts/alerts.css";

const REFRESH_MS = 15_000;

/** Each section reloads the set-up, because people sign what it says. */
export const useSetup = (section: string): ServerData<Schemas["Setup"]> =>
    useServerData(alertsApiOf, ["approvals setup", section], useApprovals().setup, REFRESH_MS);

export default function SetupSection({ section, item }: { section: string; item?: string }) {
    const t = useTranslation();
    const { value: setup, error } = useSetup(section);
    // The first proposal brings approvals into the navigation.
    const isInUse = !!setup?.documents.length;
    useEffect(() => {
        if (isInUse && approvalBadge.getSnapshot() === null) approvalBadge.set(0);
    }, [isInUse]);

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

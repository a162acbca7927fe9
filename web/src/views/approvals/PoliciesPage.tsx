/** The policies that the user can see, with their proposals. */
import {
    OFFICERS,
    currentDocuments,
    decode,
    signersOf,
    type Policy,
    type Schemas,
} from "../../client/approvals/statements.ts";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { ConfirmButton } from "../parts/controls.tsx";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { DocumentFacts, Proposal } from "./documents.tsx";
import { Page } from "./forms.tsx";
import { ChangedKeys } from "./parts.tsx";
import { SetupSteps } from "./SetupSteps.tsx";
import { useApprovals } from "./useApprovals.ts";

export function PoliciesPage({ setup }: { setup: Schemas["Setup"] }) {
    const t = useTranslation();
    const policies = setup.documents.filter(({ id }) => id !== OFFICERS);
    return (
        <Page
            title={t("approvals.policies")}
            actions={
                setup.is_officer && (
                    <Link to={{ page: "approvals", section: "policy" }} className="btn">
                        {t("approvals.newPolicy")}
                    </Link>
                )
            }
        >
            <SetupSteps setup={setup} />
            {policies.length === 0 && !setup.can_propose_officers && (
                <EmptyState title={t("approvals.noPolicies")}>{t("approvals.policiesHint")}</EmptyState>
            )}
            {policies.map((document) => (
                <PolicyCard key={document.id} setup={setup} document={document} />
            ))}
        </Page>
    );
}

function PolicyCard({ setup, document }: { setup: Schemas["Setup"]; document: Schemas["SignedDocument"] }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const { id, current, proposal, suspended } = document;
    const policy = decode<Policy>((current ?? proposal)!.payload);
    const officers = currentDocuments(setup).list?.officers.map(({ user_id }) => user_id) ?? [];
    const outdated = current && [current, ...policy.keys].flatMap(signersOf).some((user) => !officers.includes(user));
    return (
        <section className="card al-box al-narrow">
            <h2>
                <Name of={policy.name} />
            </h2>
            {(suspended || outdated) && (
                <p className="al-note urgent">{t(suspended ? "approvals.suspended" : "approvals.outdated")}</p>
            )}
            <ChangedKeys document={document} />
            {current && <DocumentFacts id={id} payload={current.payload} />}
            {current && setup.is_officer && (
                <div className="row wrap">
                    {!proposal && (
                        <Link to={{ page: "approvals", section: "policy", item: id }} className="btn sml">
                            {t("alerts.change")}
                        </Link>
                    )}
                    {!suspended && (
                        <ConfirmButton label={t("approvals.suspend")} submit={() => approvals.suspend(id)}>
                            <p>{t("approvals.suspendEffect")}</p>
                        </ConfirmButton>
                    )}
                </div>
            )}
            <Proposal setup={setup} document={document} />
        </section>
    );
}

/** Changes that remove a protection, and wait for a second person. */
import { useState } from "react";
import type { Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { PersonName } from "../parts/controls.tsx";
import { useAlertAction } from "../data/useAlerts.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine, ErrorText } from "../ErrorLine.tsx";
import { Trans } from "../Trans.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { ChangeDialog } from "./ChangeDialog.tsx";
import { ClassFacts } from "./ClassesPage.tsx";
import { useClasses } from "../rooms/classRules.ts";
import { ContentRuleComparison } from "./ContentRuleFacts.tsx";
import { useRecords } from "./useRecords.ts";

type Proposal = Schemas["Proposal"];

export function ProposalsPage({
    proposals,
    error,
}: {
    proposals: readonly Proposal[] | null;
    error: TranslationKey | null;
}) {
    const t = useTranslation();
    const classes = useClasses();
    const rulesOf = (id?: string | null) => classes.find(({ class_id }) => class_id === id)?.class;
    return (
        <Page back="records" title={t("records.proposals")}>
            <ErrorLine error={error} />
            {proposals?.length === 0 && (
                <EmptyState title={t("records.noProposals")}>{t("records.proposalsHint")}</EmptyState>
            )}
            {proposals?.map((proposal) => (
                <ProposalCard key={proposal.proposal_id} proposal={proposal} rulesOf={rulesOf} />
            ))}
        </Page>
    );
}

function ProposalCard({
    proposal,
    rulesOf,
}: {
    proposal: Proposal;
    rulesOf: (id?: string | null) => Schemas["Class"] | undefined;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useRecords();
    const action = useAlertAction();
    const [reviewing, setReviewing] = useState(false);
    const { proposal_id, change, proposed_by } = proposal;
    const isOwn = proposed_by === useClient().session.userId;
    const name = `\u2068${proposal.name ?? ("classify_room" in change ? change.classify_room.room_id : "")}\u2069`;
    const title = t(
        "release_hold" in change
            ? "records.releaseHold"
            : "save_class" in change
              ? "records.lowerClass"
              : "save_content_rule" in change
                ? "contentRules.weaken"
                : "records.lowerRoom",
        { name },
    );
    return (
        <section className="card al-box al-narrow">
            <h2>{title}</h2>
            {"save_class" in change && (
                <Comparison before={rulesOf(change.save_class.class_id)} after={change.save_class.class} />
            )}
            {"save_content_rule" in change && <ContentRuleComparison change={change.save_content_rule} />}
            {"classify_room" in change && (
                <Comparison
                    before={rulesOf(proposal.current_class_id)}
                    after={rulesOf(change.classify_room.class_id)}
                />
            )}
            <p className="sm muted">
                <Trans
                    of="records.proposedBy"
                    name={<PersonName id={proposed_by} />}
                    time={dateAndTime(proposal.proposed_at_ms, language)}
                />
            </p>
            <div className="row wrap">
                {!isOwn && (
                    <Button size="small" variant="primary" onClick={() => setReviewing(true)}>
                        {t("records.review")}
                    </Button>
                )}
                <Button size="small" disabled={action.busy} onClick={() => action.run(() => api.reject(proposal_id))}>
                    {t(isOwn ? "records.withdraw" : "records.reject")}
                </Button>
            </div>
            {action.error && <ErrorText text={action.error} />}
            {reviewing && (
                <ChangeDialog
                    title={title}
                    change={change}
                    proposal={proposal_id}
                    onClose={() => setReviewing(false)}
                />
            )}
        </section>
    );
}

function Comparison({ before, after }: { before?: Schemas["Class"]; after?: Schemas["Class"] }) {
    const t = useTranslation();
    const side = (label: TranslationKey, rules?: Schemas["Class"]) => (
        <div>
            <p className="b">{t(label, { name: rules?.name ?? t("classes.none") })}</p>
            {rules && <ClassFacts rules={rules} />}
        </div>
    );
    return (
        <>
            {side("records.before", before)}
            {side("records.after", after)}
        </>
    );
}

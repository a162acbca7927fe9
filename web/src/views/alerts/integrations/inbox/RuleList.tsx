/** The rules of a source. */
import { useState } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { Button } from "../../../../design/Button.tsx";
import { durationText } from "../../../parts/alertLabels.ts";
import { ConfirmButton } from "../../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../../useTranslation.ts";
import { MEANINGS } from "./labels.ts";
import { RuleDialog } from "./RuleDialog.tsx";

export function RuleList({ source, inbox }: { source: string; inbox: Schemas["SourceInbox"] }) {
    const t = useTranslation();
    const [draft, setDraft] = useState<Schemas["RuleProposal"] | null>(null);

    return (
        <details>
            <summary>{t("sources.rules", { number: inbox.rules.length })}</summary>
            <div className="al-form">
                {inbox.rules.map(({ id, rule, silent }) => (
                    <div key={id} className={`al-note al-form ${silent ? "critical" : "info"}`}>
                        {silent && <b>{t("sources.reportMissing")}</b>}
                        <RuleSummary rule={rule} />
                        {inbox.can_teach && (
                            <div className="row wrap">
                                <Button size="small" onClick={() => setDraft({ id, rule })}>
                                    {t("onCall.edit")}
                                </Button>
                                <ConfirmButton label={t("onCall.delete")} submit={(api) => api.deleteRule(source, id)}>
                                    <RuleSummary rule={rule} />
                                </ConfirmButton>
                            </div>
                        )}
                    </div>
                ))}
                <details className="sm">
                    <summary>{t("sources.standardRules")}</summary>
                    <div className="al-form">
                        <p>{t("sources.labelRule")}</p>
                        {inbox.standard_rules.map(({ id, rule }) => (
                            <RuleSummary key={id} rule={rule} />
                        ))}
                    </div>
                </details>
            </div>
            {draft && <RuleDialog source={source} draft={draft} onChange={setDraft} onClose={() => setDraft(null)} />}
        </details>
    );
}

function RuleSummary({ rule }: { rule: Schemas["SourceRule"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const facts = [
        rule.problem ? t("sources.whyRecovery", { problem: rule.problem.subject }) : t(MEANINGS[rule.meaning]),
        rule.expected_seconds && t("sources.expectedWithin", { time: durationText(rule.expected_seconds, language) }),
        rule.sender,
    ];

    return (
        <div>
            <b>
                <bdi>{rule.pattern.subject}</bdi>
            </b>
            {rule.pattern.text !== "*" && (
                <p className="sm al-lines">
                    <span className="lines">{rule.pattern.text}</span>
                </p>
            )}
            <p className="sm">{facts.filter(Boolean).join(" · ")}</p>
        </div>
    );
}

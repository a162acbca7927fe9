/** What a content rule does, in words. */
import type { Schemas } from "../../client/compliance/status.ts";
import type { Rule } from "../../model/contentRules.ts";
import { useTranslation } from "../useTranslation.ts";
import { useClasses } from "../rooms/classRules.ts";
import { ACTION_NAMES, DETECTOR_NAMES } from "./contentRuleTexts.ts";
import { useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

export function ContentRuleFacts({ rule }: { rule: Rule }) {
    const t = useTranslation();
    const classes = useClasses();
    const nameOf = (id: string) => classes.find(({ class_id }) => class_id === id)?.class.name ?? id;
    const places = [
        ...(rule.classes?.map(nameOf) ?? [t("contentRules.allClasses")]),
        ...(rule.without_class ? [t("contentRules.withoutClass")] : []),
    ];
    return (
        <div>
            <p>
                {t(DETECTOR_NAMES[rule.detector])} · {t(ACTION_NAMES[rule.action])}
            </p>
            {!!rule.terms?.length && <p className="sm mono">{rule.terms.join(", ")}</p>}
            <p className="sm muted">{t("contentRules.appliesIn", { places: places.join(", ") })}</p>
            {rule.only_with_outsiders && <p className="sm muted">{t("contentRules.onlyOutsiders")}</p>}
        </div>
    );
}

type RuleChange = Extract<Schemas["ComplianceChange"], { save_content_rule: unknown }>["save_content_rule"];

/** A rule before and after a proposal. */
export function ContentRuleComparison({ change: { rule_id, rule } }: { change: RuleChange }) {
    const t = useTranslation();
    const { value } = useServerData(alertsApiOf, ["facts of content rules"], useRecords().contentRules);
    const before = value?.rules.find((listed) => listed.rule_id === rule_id)?.rule;
    const lost = rule ? (before?.terms?.filter((term) => !rule.terms?.includes(term)) ?? []) : [];
    return (
        <>
            {before && (
                <div>
                    <p className="b">{t("records.before", { name: before.name })}</p>
                    <ContentRuleFacts rule={before} />
                </div>
            )}
            <div>
                <p className="b">{t("records.after", { name: rule?.name ?? t("contentRules.noRule") })}</p>
                {rule && <ContentRuleFacts rule={rule} />}
            </div>
            {lost.length > 0 && <p className="al-note urgent">{t("contentRules.lost", { terms: lost.join(", ") })}</p>}
        </>
    );
}

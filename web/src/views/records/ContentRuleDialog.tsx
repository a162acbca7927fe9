/** The form of a content rule, with a field to try it. */
import { useId, useState } from "react";
import type { Schemas } from "../../client/compliance/status.ts";
import { Field } from "../../design/Field.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { isValidFormat } from "../../model/contentDetectors.ts";
import { matchOf, partOf } from "../../model/contentRules.ts";
import { Checkbox, FormDialog, Select } from "../parts/controls.tsx";
import { useLatest, alertsApiOf } from "../data/useAlerts.ts";
import { useTranslation } from "../useTranslation.ts";
import { useClasses } from "../rooms/classRules.ts";
import { ACTION_NAMES, DETECTOR_NAMES } from "./contentRuleTexts.ts";
import { useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";

type Rule = Schemas["ContentRule"];

const NEW_RULE: Rule = {
    name: "",
    detector: "card_number",
    terms: [],
    classes: null,
    without_class: true,
    only_with_outsiders: false,
    action: "warn",
    advice: "",
};

const TERM_FIELDS: Partial<Record<Rule["detector"], { label: TranslationKey; hint: TranslationKey }>> = {
    number_format: { label: "contentRules.formats", hint: "contentRules.formatsHint" },
    words: { label: "contentRules.wordList", hint: "contentRules.wordListHint" },
};

const linesOf = (text: string): string[] => [...new Set(text.split("\n").map((line) => line.trim()))].filter(Boolean);

export function ContentRuleDialog({ listed, onClose }: { listed?: Schemas["ListedContentRule"]; onClose: () => void }) {
    const t = useTranslation();
    const api = useRecords();
    const [id] = useState(() => listed?.rule_id ?? `rule-${Date.now().toString(36)}`);
    const [form, setForm] = useState<Rule>(listed?.rule ?? NEW_RULE);
    const [lines, setLines] = useState(form.terms.join("\n"));
    const update = (fields: Partial<Rule>): void => setForm({ ...form, ...fields });
    const termField = TERM_FIELDS[form.detector];
    const terms = termField ? linesOf(lines) : [];
    const rule: Rule = { ...form, name: form.name.trim(), advice: form.advice.trim(), terms };
    const badFormat = rule.detector === "number_format" ? terms.find((term) => !isValidFormat(term)) : undefined;
    const hasPlace = rule.without_class || rule.classes?.length !== 0;
    const isValid = rule.name !== "" && hasPlace && !badFormat && (!termField || terms.length > 0);
    const weakens = useWeakening(listed, rule, isValid);
    const options = <T extends string>(names: Record<T, TranslationKey>) =>
        (Object.keys(names) as T[]).map((value) => [value, t(names[value])] as const);
    return (
        <FormDialog
            title={listed?.rule.name ?? t("contentRules.new")}
            label={t(weakens ? "classes.propose" : "alerts.save")}
            disabled={!isValid}
            submit={() => api.change({ save_content_rule: { rule_id: id, rule } })}
            onClose={onClose}
        >
            <Field
                label={t("records.className")}
                hint={t("contentRules.nameHint")}
                maxLength={100}
                value={form.name}
                onChange={(event) => update({ name: event.target.value })}
            />
            <Select
                label={t("contentRules.detector")}
                value={form.detector}
                options={options(DETECTOR_NAMES)}
                onChange={(detector) => update({ detector })}
            />
            {termField && <Lines label={t(termField.label)} hint={t(termField.hint)} value={lines} set={setLines} />}
            {badFormat && <p className="al-note urgent">{t("contentRules.badFormat", { format: badFormat })}</p>}
            {rule.detector === "forwarding" ? (
                <p className="sm muted">{t("contentRules.forwardingHint")}</p>
            ) : (
                <Trial rule={{ ...rule, terms: badFormat ? [] : terms }} />
            )}
            <Places rule={form} update={update} />
            <Select
                label={t("contentRules.action")}
                value={form.action}
                options={options(ACTION_NAMES)}
                onChange={(action) => update({ action })}
            />
            <Field
                label={t("contentRules.advice")}
                hint={t("contentRules.adviceHint")}
                maxLength={300}
                value={form.advice}
                onChange={(event) => update({ advice: event.target.value })}
            />
            {weakens && <p className="al-note urgent">{t("contentRules.weakens")}</p>}
        </FormDialog>
    );
}

/** Asks the server whether a change needs a second person. Names and advice do not matter for that. */
function useWeakening(listed: Schemas["ListedContentRule"] | undefined, rule: Rule, isValid: boolean): boolean {
    const api = useRecords();
    const change = listed &&
        isValid && {
            save_content_rule: { rule_id: listed.rule_id, rule: { ...rule, name: listed.rule.name, advice: "" } },
        };
    const { value } = useServerData(alertsApiOf, ["needs a second person", change], async () => {
        return change ? (await api.preview(change)).needs_second_person : false;
    });
    return useLatest(value) ?? false;
}

function Lines(props: { label: string; hint: string; value: string; set: (value: string) => void }) {
    const id = useId();
    return (
        <div className="field">
            <label htmlFor={id}>{props.label}</label>
            <textarea
                id={id}
                className="in"
                rows={3}
                spellCheck={false}
                aria-describedby={`${id}-hint`}
                value={props.value}
                onChange={(event) => props.set(event.target.value)}
            />
            <p className="hint" id={`${id}-hint`}>
                {props.hint}
            </p>
        </div>
    );
}

function Trial({ rule }: { rule: Rule }) {
    const t = useTranslation();
    const [text, setText] = useState("");
    const match = matchOf(rule, [partOf(text)]);
    const result = match ? t("contentRules.found", { text: match.text }) : t("contentRules.notFound");
    return (
        <Field
            label={t("contentRules.try")}
            hint={<output className={match ? "b" : undefined}>{text ? result : t("contentRules.tryHint")}</output>}
            autoComplete="off"
            spellCheck={false}
            value={text}
            onChange={(event) => setText(event.target.value)}
            // Enter would save the rule.
            onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
        />
    );
}

function Places({ rule, update }: { rule: Rule; update: (fields: Partial<Rule>) => void }) {
    const t = useTranslation();
    const classes = useClasses();
    const id = useId();
    const chosen = rule.classes;
    return (
        <div className="field" role="group" aria-labelledby={id}>
            <span className="lab" id={id}>
                {t(rule.detector === "forwarding" ? "contentRules.sources" : "contentRules.places")}
            </span>
            <Checkbox
                label={t("contentRules.withoutClass")}
                checked={rule.without_class}
                onChange={(without_class) => update({ without_class })}
            />
            <Checkbox
                label={t("contentRules.allClasses")}
                checked={!chosen}
                onChange={(all) => update({ classes: all ? null : [] })}
            />
            {chosen &&
                classes.map(({ class_id, class: { name } }) => (
                    <Checkbox
                        key={class_id}
                        label={name}
                        checked={chosen.includes(class_id)}
                        onChange={(on) =>
                            update({ classes: on ? [...chosen, class_id] : chosen.filter((one) => one !== class_id) })
                        }
                    />
                ))}
            <Checkbox
                label={t("contentRules.onlyOutsiders")}
                checked={rule.only_with_outsiders}
                onChange={(only_with_outsiders) => update({ only_with_outsiders })}
            />
        </div>
    );
}

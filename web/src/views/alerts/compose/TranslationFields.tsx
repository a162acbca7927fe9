/** The translations of an alert. No field is required, because an unfinished translation must not hold up an alert. */
import { useState } from "react";
import type { Plan } from "../../../client/alerts/api.ts";
import {
    ANSWER_CHARS_MAX,
    answersFor,
    confirmed,
    problemOf,
    type Draft,
    type DraftTranslation,
} from "../../../client/alerts/translations.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { LANGUAGES, type Language } from "../../../i18n/i18n.ts";
import { languageNames } from "../../parts/alertLabels.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { WordingFields } from "./WordingFields.tsx";

const PROBLEM_LABELS = {
    same_language: "alerts.translationSameLanguage",
    outdated: "alerts.translationOutdated",
    incomplete: "alerts.translationIncomplete",
    blanks: "alerts.translationBlanks",
} as const;

interface Props {
    plan: Draft;
    /** The template that is being adjusted. The server does not send its translations with another wording. */
    template?: Plan;
}

export function TranslationFields({ plan, template, onChange }: Props & { onChange: (plan: Draft) => void }) {
    const t = useTranslation();
    const ownLanguage = useLanguage();
    const all = plan.translations ?? [];
    const missing = LANGUAGES.filter((code) => [plan, ...all].every(({ language }) => language !== code));

    const set = (translations: DraftTranslation[]): void => onChange({ ...plan, translations });
    const add = (language: Language): void => set([...all, { language, title: "", text: "", answers: [] }]);

    return (
        <>
            <p className="hint">{t("alerts.translationsHint")}</p>
            {all.map((one, at) => (
                <Translation
                    key={one.language}
                    plan={plan}
                    template={template}
                    value={one}
                    onChange={(changed) => set(all.with(at, changed))}
                    onRemove={() => set(all.toSpliced(at, 1))}
                />
            ))}
            {missing.length > 0 && (
                <div className="row wrap">
                    {missing.map((code) => (
                        <Button key={code} size="small" onClick={() => add(code)}>
                            {t("alerts.addLanguage", { language: languageNames([code], ownLanguage) })}
                        </Button>
                    ))}
                </div>
            )}
        </>
    );
}

interface TranslationProps extends Props {
    value: DraftTranslation;
    onChange: (value: DraftTranslation) => void;
    onRemove: () => void;
}

const wordsOf = ({ title, text, answers }: DraftTranslation): string => JSON.stringify([title, text, answers]);

function Translation({ plan, template, value, onChange, onRemove }: TranslationProps) {
    const t = useTranslation();
    const name = languageNames([value.language], useLanguage());
    const [isNew] = useState(!value.title);

    const problem = problemOf(plan, value);
    const answers = answersFor(plan, value);
    const isUntouched = template?.translations?.some((one) => wordsOf(one) === wordsOf({ ...value, answers }));

    return (
        <details className="al-details" open={isNew} aria-label={name}>
            <summary>
                <b>{name}</b> {problem && <span className="critical ct">{t(PROBLEM_LABELS[problem])}</span>}
            </summary>
            <div className="card al-box">
                <WordingFields value={value} onChange={onChange} />
                {[...plan.answers.entries()].map(([at, original]) => (
                    <Field
                        key={at}
                        label={`${t("alerts.answerNumber", { number: at + 1 })} · ${original}`}
                        lang={value.language}
                        maxLength={ANSWER_CHARS_MAX}
                        value={answers[at]}
                        onChange={(event) => onChange({ ...value, answers: answers.with(at, event.target.value) })}
                    />
                ))}
                <div className="row wrap">
                    {problem === "outdated" && (
                        <Button
                            variant="primary"
                            disabled={isUntouched}
                            onClick={() => onChange(confirmed(plan, value))}
                        >
                            {t("alerts.translationMatches")}
                        </Button>
                    )}
                    <Button onClick={onRemove}>{t("alerts.remove")}</Button>
                </div>
            </div>
        </details>
    );
}

/** How an alert sounds: not at all, or with these words in a call. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { finishedPlan, type Draft } from "../../../client/alerts/translations.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { LANGUAGES } from "../../../i18n/i18n.ts";
import { languageNames } from "../../parts/alertLabels.ts";
import { Checkbox, Select } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ListenButton } from "../ListenButton.tsx";

const PRONUNCIATIONS_MAX = 50;
const WORD_CHARS_MAX = 60;

interface Props {
    plan: Draft;
    onChange: (plan: Draft) => void;
}

export function SoundFields({ plan, onChange }: Props) {
    const t = useTranslation();
    const setSilent = (silent: boolean): void => onChange({ ...plan, silent });

    return (
        <>
            <Checkbox label={t("alerts.silent")} checked={!!plan.silent} onChange={setSilent} />
            {plan.silent && <p className="hint">{t("alerts.silentHint")}</p>}
            {!plan.silent && <Trials plan={plan} />}
            {(!plan.silent || !!plan.pronunciations?.length) && <Pronunciations plan={plan} onChange={onChange} />}
        </>
    );
}

function Trials({ plan }: Pick<Props, "plan">) {
    const t = useTranslation();
    const ownLanguage = useLanguage();
    const { translations = [], ...original } = finishedPlan(plan);
    if (!original.title.trim()) return null;

    // The key discards a sound when its words change.
    return (
        <>
            <p className="hint">{t("alerts.listenHint")}</p>
            <div className="row wrap">
                {[original, ...translations]
                    .map((wording) => ({ ...original, ...wording }))
                    .map((spoken) => (
                        <ListenButton
                            key={JSON.stringify(spoken)}
                            label={t("alerts.listen", { language: languageNames([spoken.language], ownLanguage) })}
                            load={(api) => api.speech(spoken)}
                        />
                    ))}
            </div>
        </>
    );
}

function Pronunciations({ plan, onChange }: Props) {
    const t = useTranslation();
    const ownLanguage = useLanguage();
    const all = plan.pronunciations ?? [];
    const languages = LANGUAGES.map((code) => [code, languageNames([code], ownLanguage)] as const);
    const set = (pronunciations: Schemas["Pronunciation"][]): void => onChange({ ...plan, pronunciations });

    return (
        <>
            {[...all.entries()].map(([at, word]) => (
                <div key={at} className="card al-box al-pair">
                    {(["written", "spoken"] as const).map((part) => (
                        <Field
                            key={part}
                            label={t(part === "written" ? "alerts.written" : "alerts.spoken")}
                            required
                            maxLength={WORD_CHARS_MAX}
                            value={word[part]}
                            onChange={(event) => set(all.with(at, { ...word, [part]: event.target.value }))}
                        />
                    ))}
                    <Select
                        label={t("alerts.appliesTo")}
                        value={word.language ?? null}
                        options={[[null, t("alerts.allLanguages")], ...languages]}
                        onChange={(language) => set(all.with(at, { ...word, language }))}
                    />
                    <Button onClick={() => set(all.toSpliced(at, 1))}>{t("alerts.remove")}</Button>
                </div>
            ))}
            {all.length < PRONUNCIATIONS_MAX && (
                <Button variant="plain" className="flush" onClick={() => set([...all, { written: "", spoken: "" }])}>
                    {t("alerts.addPronunciation")}
                </Button>
            )}
        </>
    );
}

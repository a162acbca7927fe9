/** Edits a rule, which can be saved once its effect on earlier messages is shown. */
import { type ReactNode, useEffect, useState } from "react";
import { Rejection, type Schemas } from "../../../../client/alerts/api.ts";
import { Field } from "../../../../design/Field.tsx";
import { alertsApiOf } from "../../../data/useAlerts.ts";
import { useServerData } from "../../../data/useServerData.ts";
import { ErrorLine, ErrorText } from "../../../ErrorLine.tsx";
import { Checkbox, DurationSelect, FormDialog } from "../../../parts/controls.tsx";
import { useTranslation } from "../../../useTranslation.ts";
import { MessageCard } from "./MessageCard.tsx";

type Draft = Schemas["RuleProposal"];
type Rule = Schemas["SourceRule"];
type Pattern = Schemas["MessagePattern"];

const TYPING_PAUSE_MS = 400;
const TEXT_ROWS_MAX = 6;
const DAILY_SECONDS = 26 * 3_600;
const USUAL_SECONDS = [900, 2 * 3_600, DAILY_SECONDS, 8 * 86_400, 32 * 86_400];

interface Props {
    source: string;
    /** `null` until there is a proposal. */
    draft: Draft | null;
    onChange: (draft: Draft) => void;
    onClose: () => void;
    children?: ReactNode;
}

export function RuleDialog({ source, draft, onChange, onClose, children }: Props) {
    const t = useTranslation();
    const { value, error, isCurrent } = usePreview(source, draft);
    const preview = value instanceof Rejection ? null : value;

    return (
        <FormDialog
            title={t("sources.ruleTitle")}
            label={t("sources.saveRule")}
            disabled={!preview || !isCurrent}
            submit={async (api) => draft && api.saveRule(source, draft.id, draft.rule)}
            onClose={onClose}
        >
            {children}
            {draft && <RuleFields rule={draft.rule} onChange={(rule) => onChange({ ...draft, rule })} />}
            <ErrorLine error={error} />
            {value instanceof Rejection && <ErrorText text={t("alerts.rejected", { reason: value.message })} />}
            {preview && (
                <section className="al-form" aria-label={t("sources.preview")}>
                    <h3>{t("sources.preview")}</h3>
                    {preview.effects.map(({ entry, before }) => (
                        <MessageCard key={entry.id} entry={entry} before={before} />
                    ))}
                    <p className="hint" role="status">
                        {t("sources.unaffected", { number: preview.unaffected })}
                    </p>
                </section>
            )}
        </FormDialog>
    );
}

/** The preview of a rule, or why the server rejects it. */
function usePreview(source: string, draft: Draft | null) {
    const [settled, setSettled] = useState(draft);
    useEffect(() => {
        const timer = setTimeout(() => setSettled(draft), TYPING_PAUSE_MS);
        return () => clearTimeout(timer);
    }, [draft]);

    const { value, error } = useServerData(alertsApiOf, ["rule preview", source, settled], async (api) => {
        try {
            return settled && (await api.previewRule(source, settled.id, settled.rule));
        } catch (failure) {
            if (failure instanceof Rejection) return failure;
            throw failure;
        }
    });
    return { value, error, isCurrent: settled === draft };
}

function RuleFields({ rule, onChange }: { rule: Rule; onChange: (rule: Rule) => void }) {
    const t = useTranslation();
    const set = (part: Partial<Rule>) => onChange({ ...rule, ...part });

    // What a routine rule silences has to be read before it is saved.
    return (
        <>
            <details open={rule.meaning === "routine"}>
                <summary>{t("sources.patterns")}</summary>
                <div className="al-form">
                    <p className="hint">{t("sources.patternHint", { example: "{name}" })}</p>
                    <PatternFields
                        labels={[t("sources.subject"), t("sources.text")]}
                        pattern={rule.pattern}
                        onChange={(pattern) => set({ pattern })}
                    />
                    {rule.problem && (
                        <PatternFields
                            labels={[t("sources.problemSubject"), t("sources.problemText")]}
                            pattern={rule.problem}
                            onChange={(problem) => set({ problem })}
                        />
                    )}
                    <Field
                        label={t("sources.onlySender")}
                        value={rule.sender ?? ""}
                        onChange={(event) => set({ sender: event.target.value.trim() || null })}
                    />
                </div>
            </details>
            {rule.meaning === "routine" && (
                <Checkbox
                    label={t("sources.expect")}
                    checked={!!rule.expected_seconds}
                    onChange={(on) => set({ expected_seconds: on ? DAILY_SECONDS : null })}
                />
            )}
            {!!rule.expected_seconds && (
                <DurationSelect
                    label={t("onCall.heartbeat")}
                    value={rule.expected_seconds}
                    usual={USUAL_SECONDS}
                    onChange={(seconds) => set({ expected_seconds: seconds })}
                />
            )}
        </>
    );
}

interface PatternProps {
    labels: [subject: string, text: string];
    pattern: Pattern;
    onChange: (pattern: Pattern) => void;
}

function PatternFields({ labels: [subject, text], pattern, onChange }: PatternProps) {
    return (
        <>
            <Field
                label={subject}
                spellCheck={false}
                value={pattern.subject}
                onChange={(event) => onChange({ ...pattern, subject: event.target.value })}
            />
            <label className="field">
                <span className="lab">{text}</span>
                <textarea
                    className="in"
                    spellCheck={false}
                    rows={Math.min(pattern.text.split("\n").length + 1, TEXT_ROWS_MAX)}
                    value={pattern.text}
                    onChange={(event) => onChange({ ...pattern, text: event.target.value.replaceAll("\t", " ") })}
                />
            </label>
        </>
    );
}

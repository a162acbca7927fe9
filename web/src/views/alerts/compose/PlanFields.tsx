/** The questions of an alert or template: to whom, how serious, what, which answers, and what if nobody answers. */
import { X } from "lucide-react";
import { useId, type ReactNode } from "react";
import type { Schemas, Plan, Severity, Step } from "../../../client/alerts/api.ts";
import { SEVERITIES, defaultSteps } from "../../../client/alerts/plans.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { LANGUAGES, type TranslationKey } from "../../../i18n/i18n.ts";
import { useTranslation, useLanguage } from "../../useTranslation.ts";
import { toneOf } from "../AlertCard.tsx";
import { AudienceField } from "./AudienceField.tsx";
import { CheckInChoice } from "./CheckInChoice.tsx";
import { Select, Checkbox, DurationSelect } from "../../parts/controls.tsx";
import { SEVERITY_LABELS, CHANNEL_LABELS } from "../../parts/alertLabels.ts";
import { useInbox } from "../../data/useAlerts.ts";
import { useIncidentTemplates } from "../../data/alertQueries.ts";
import { useTelephony } from "../../data/useTelephony.ts";
import { ANSWER_CHARS_MAX, trackWording, type Draft } from "../../../client/alerts/translations.ts";
import { SoundFields } from "./SoundFields.tsx";
import { TranslationFields } from "./TranslationFields.tsx";
import { WordingFields } from "./WordingFields.tsx";

const SEVERITY_HINTS: Record<Severity, TranslationKey> = {
    information: "alerts.informationHint",
    urgent: "alerts.urgentHint",
    critical: "alerts.criticalHint",
};

const ANSWERS_MAX = 9;
const STEPS_MAX = 10;
const WAITS = [0.5, 1, 2, 3, 5, 10, 15, 30, 60, 180].map((minutes) => minutes * 60);
const LIFETIMES = [1, 4, 12, 24, 72, 168].map((hours) => hours * 3_600);

interface Props {
    plan: Draft;
    choices: Schemas["Choices"] | null;
    onChange: (plan: Draft) => void;
}

export function useEmptyPlan(audience: Plan["steps"][number]["audience"] = []): Plan {
    const t = useTranslation();
    const language = useLanguage();
    const inbox = useInbox();
    const severity = inbox?.roles.sender === "information" ? "information" : "urgent";
    const answers = [t("alerts.coming"), t("alerts.notComing")];
    const steps = defaultSteps(severity, audience, inbox?.channels ?? []);
    return {
        severity,
        title: "",
        text: "",
        language,
        answers,
        needed: null,
        steps,
        duty_officer: null,
        lifetime_seconds: 12 * 3_600,
    };
}

export function Question({ label, children }: { label: string; children: ReactNode }) {
    const id = useId();
    return (
        <div className="al-question" role="group" aria-labelledby={id}>
            <b id={id}>{label}</b>
            <div className="al-form">{children}</div>
        </div>
    );
}

const withStep = (plan: Plan, at: number, change: Partial<Step>): Plan => ({
    ...plan,
    steps: plan.steps.map((step, index) => (index === at ? { ...step, ...change } : step)),
});

export function PlanFields({
    plan,
    choices,
    highest,
    template,
    onChange: report,
}: Props & { highest: Severity; template?: Plan }) {
    const t = useTranslation();
    const onChange = (changed: Draft): void => report(trackWording(plan, changed));
    const props = { plan, choices, onChange };
    const names = new Intl.DisplayNames(useLanguage(), { type: "language" });
    return (
        <>
            <Question label={t("alerts.toWhom")}>
                <AudienceField
                    audience={plan.steps[0]!.audience}
                    choices={choices}
                    onChange={(audience) => onChange(withStep(plan, 0, { audience }))}
                />
            </Question>
            <Question label={t("alerts.howSerious")}>
                <SeverityChoice highest={highest} {...props} />
            </Question>
            <Question label={t("alerts.what")}>
                <WordingFields value={plan} required onChange={onChange} />
                <Select
                    label={t("alerts.language")}
                    value={plan.language}
                    options={LANGUAGES.map((code) => [code, names.of(code) ?? code] as const)}
                    onChange={(language) => onChange({ ...plan, language })}
                />
            </Question>
            <Question label={t("alerts.answers")}>
                {highest === "critical" && <CheckInChoice plan={plan} onChange={onChange} />}
                {!plan.check_in && <AnswerFields {...props} />}
            </Question>
            <Question label={t("alerts.translations")}>
                <TranslationFields plan={plan} template={template} onChange={onChange} />
            </Question>
            <Question label={t("alerts.sound")}>
                <SoundFields plan={plan} onChange={onChange} />
            </Question>
            <Question label={t("alerts.ifNoAnswer")}>
                <EscalationFields {...props} />
            </Question>
            <ConferenceChoice {...props} />
            <IncidentChoice {...props} />
        </>
    );
}

/** The server's channels that a plan can use. */
function useChannels({ silent }: Plan): Schemas["Channel"][] {
    return (useInbox()?.channels ?? []).filter((channel) => !silent || channel !== "voice");
}

function ConferenceChoice({ plan, onChange }: Props) {
    const t = useTranslation();
    const isAvailable = useTelephony();
    if (!isAvailable && !plan.conference) return null;

    const hasCalls = !plan.silent && plan.steps.some((step) => step.voice);
    return (
        <Question label={t("alerts.conference")}>
            <Checkbox
                label={t("alerts.offersConference")}
                checked={!!plan.conference}
                onChange={(conference) => onChange({ ...plan, conference })}
            />
            <p className="hint">{t("alerts.conferenceHint")}</p>
            {plan.conference && !hasCalls && <p className="al-note urgent">{t("alerts.conferenceNeedsCalls")}</p>}
        </Question>
    );
}

function IncidentChoice({ plan, onChange }: Props) {
    const t = useTranslation();
    const { value } = useIncidentTemplates();

    const names = new Map(value?.templates.map(({ id, template }) => [id, template.name]));
    if (plan.incident && !names.has(plan.incident)) names.set(plan.incident, plan.incident);
    if (names.size === 0) return null;

    return (
        <Question label={t("alerts.incident")}>
            <Select
                label={t("alerts.opensIncident")}
                value={plan.incident ?? null}
                options={[[null, t("alerts.noIncident")], ...names]}
                onChange={(incident) => onChange({ ...plan, incident })}
            />
        </Question>
    );
}

function SeverityChoice({ plan, highest, onChange }: Props & { highest: Severity }) {
    const t = useTranslation();
    const channels = useChannels(plan);
    const usual = (severity: Severity) =>
        defaultSteps(severity, plan.steps[0]!.audience, channels).map((step) =>
            plan.check_in ? { ...step, deputies: false } : step,
        );
    // Steps that somebody has adjusted remain as they are.
    const adjusted = JSON.stringify(plan.steps) !== JSON.stringify(usual(plan.severity));
    return (
        <div className="al-severities">
            {SEVERITIES.slice(0, SEVERITIES.indexOf(highest) + 1).map((severity) => (
                <label key={severity} className={`card ${toneOf({ severity, drill: false })}`}>
                    <span className="row b">
                        <input
                            type="radio"
                            name="severity"
                            checked={plan.severity === severity}
                            onChange={() =>
                                onChange({ ...plan, severity, steps: adjusted ? plan.steps : usual(severity) })
                            }
                        />
                        {t(SEVERITY_LABELS[severity])}
                    </span>
                    <span className="sm muted">{t(SEVERITY_HINTS[severity])}</span>
                </label>
            ))}
        </div>
    );
}

function RemoveButton({ onClick }: { onClick: () => void }) {
    const t = useTranslation();
    return (
        <IconButton label={t("alerts.remove")} onClick={onClick}>
            <X className="i" aria-hidden="true" />
        </IconButton>
    );
}

function AnswerFields({ plan, onChange }: Props) {
    const t = useTranslation();
    const set = (answers: string[]) => onChange({ ...plan, answers });
    return (
        <>
            {[...plan.answers.keys()].map((at) => (
                <Field
                    key={at}
                    label={t("alerts.answerNumber", { number: at + 1 })}
                    required
                    maxLength={ANSWER_CHARS_MAX}
                    value={plan.answers[at]}
                    onChange={(event) => set(plan.answers.with(at, event.target.value))}
                    button={at > 0 && <RemoveButton onClick={() => set(plan.answers.toSpliced(at, 1))} />}
                />
            ))}
            {plan.answers.length < ANSWERS_MAX && (
                <Button variant="plain" className="flush" onClick={() => set([...plan.answers, ""])}>
                    {t("alerts.addAnswer")}
                </Button>
            )}
            <Field
                label={t("alerts.needed")}
                hint={t("alerts.neededHint")}
                type="number"
                min={1}
                max={20_000}
                value={plan.needed ?? ""}
                onChange={(event) => onChange({ ...plan, needed: event.target.valueAsNumber || null })}
            />
        </>
    );
}

function EscalationFields(props: Props) {
    const t = useTranslation();
    const { plan, choices, onChange } = props;
    const officers = (choices?.officers ?? []).map(({ user_id, name }) => [user_id, name] as const);
    const addStep = () => onChange({ ...plan, steps: [...plan.steps, { ...plan.steps.at(-1)!, audience: [] }] });
    return (
        <>
            {[...plan.steps.keys()].map((at) => (
                <StepFields key={at} at={at} {...props} />
            ))}
            {plan.steps.length < STEPS_MAX && (
                <Button variant="plain" className="flush" onClick={addStep}>
                    {t("alerts.addStep")}
                </Button>
            )}
            <Select
                label={t("alerts.dutyOfficer")}
                value={plan.duty_officer}
                options={[[null, t("alerts.theSender")], ...officers]}
                onChange={(officer) => onChange({ ...plan, duty_officer: officer })}
            />
            <DurationSelect
                label={t("alerts.lifetime")}
                value={plan.lifetime_seconds}
                usual={LIFETIMES}
                onChange={(seconds) => onChange({ ...plan, lifetime_seconds: seconds })}
            />
        </>
    );
}

function StepFields({ plan, at, choices, onChange }: Props & { at: number }) {
    const t = useTranslation();
    const available = useChannels(plan);
    const step = plan.steps[at]!;
    const set = (change: Partial<Step>) => onChange(withStep(plan, at, change));
    const channels = (["email", "sms", "voice"] as const).filter(
        (channel) => available.includes(channel) || (step[channel] && !(plan.silent && channel === "voice")),
    );
    const label = t("alerts.step", { number: at + 1 });
    return (
        <div className="card al-box" role="group" aria-label={label}>
            <div className="row">
                <b className="grow">{label}</b>
                {at > 0 && <RemoveButton onClick={() => onChange({ ...plan, steps: plan.steps.toSpliced(at, 1) })} />}
            </div>
            <div className="row wrap">
                <label className="al-check">
                    <input type="checkbox" checked disabled />
                    {t("alerts.chat")}
                </label>
                {channels.map((channel) => (
                    <Checkbox
                        key={channel}
                        label={t(CHANNEL_LABELS[channel])}
                        checked={step[channel]}
                        onChange={(on) => set({ [channel]: on })}
                    />
                ))}
                {at > 0 && !plan.check_in && (
                    <Checkbox
                        label={t("alerts.deputies")}
                        checked={step.deputies}
                        onChange={(deputies) => set({ deputies })}
                    />
                )}
            </div>
            {at > 0 && (
                <AudienceField audience={step.audience} choices={choices} onChange={(audience) => set({ audience })} />
            )}
            <DurationSelect
                label={t("alerts.thenWait")}
                value={step.wait_seconds}
                usual={WAITS}
                onChange={(seconds) => set({ wait_seconds: seconds })}
            />
        </div>
    );
}

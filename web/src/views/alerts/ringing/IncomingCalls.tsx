/** The part of the phone system's form about calling back, and about numbers that raise an alert. */
import { listedTitle } from "../../../client/alerts/plans.ts";
import { toAlarmDraft, type AlarmDraft } from "../../../client/alerts/alarmNumbers.ts";
import type { Template } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { useTemplates } from "../../data/alertQueries.ts";
import { Checkbox, Select } from "../../parts/controls.tsx";
import { useTranslation } from "../../useTranslation.ts";

const ALARM_NUMBERS_MAX = 20;

export interface Incoming {
    callBack: boolean;
    alarms: AlarmDraft[];
}

export function IncomingCalls({ value, onChange }: { value: Incoming; onChange: (value: Incoming) => void }) {
    const t = useTranslation();
    const templates = useTemplates().value?.templates ?? [];
    const { alarms } = value;
    const set = (changed: AlarmDraft[]): void => onChange({ ...value, alarms: changed });

    return (
        <>
            <h2>{t("ringing.incoming")}</h2>
            <Checkbox
                label={t("ringing.callBack")}
                checked={value.callBack}
                onChange={(callBack) => onChange({ ...value, callBack })}
            />
            <p className="hint">{t("ringing.alarmHint")}</p>
            {[...alarms.entries()].map(([at, alarm]) => (
                <AlarmFields
                    key={at}
                    alarm={alarm}
                    templates={templates}
                    onChange={(change) => set(alarms.with(at, { ...alarm, ...change }))}
                    onRemove={() => set(alarms.toSpliced(at, 1))}
                />
            ))}
            {alarms.length < ALARM_NUMBERS_MAX && (
                <Button
                    variant="plain"
                    className="flush"
                    disabled={!templates.some((one) => one.can_send)}
                    onClick={() => set([...alarms, toAlarmDraft({})])}
                >
                    {t("ringing.addAlarm")}
                </Button>
            )}
        </>
    );
}

interface AlarmProps {
    alarm: AlarmDraft;
    templates: Template[];
    onChange: (change: Partial<AlarmDraft>) => void;
    onRemove: () => void;
}

function AlarmFields({ alarm, templates, onChange, onRemove }: AlarmProps) {
    const t = useTranslation();
    const usable = templates.filter((one) => one.can_send || one.id === alarm.template);
    const isPinStored = alarm.pinStoredFor === alarm.number;

    return (
        <div className="card al-box">
            <Field
                label={t("ringing.alarmNumber")}
                type="tel"
                required
                autoComplete="off"
                placeholder="2222"
                value={alarm.number}
                onChange={(event) => onChange({ number: event.target.value })}
            />
            <Select
                label={t("ringing.alarmTemplate")}
                value={alarm.template}
                options={[["", "—"], ...usable.map(({ id, plan }) => [id, listedTitle(plan)] as const)]}
                onChange={(template) => onChange({ template })}
            />
            <Field
                label={t("ringing.callers")}
                hint={t("ringing.callersHint")}
                required
                autoComplete="off"
                value={alarm.callers}
                onChange={(event) => onChange({ callers: event.target.value })}
            />
            <Checkbox
                label={t("ringing.asksPin")}
                checked={alarm.asksPin}
                onChange={(asksPin) => onChange({ asksPin })}
            />
            {alarm.asksPin && (
                <Field
                    label={t("ringing.pin")}
                    hint={isPinStored && t("ringing.pinStored")}
                    type="password"
                    inputMode="numeric"
                    pattern="[0-9]{4,12}"
                    autoComplete="new-password"
                    required={!isPinStored}
                    value={alarm.pin}
                    onChange={(event) => onChange({ pin: event.target.value })}
                />
            )}
            <Button variant="plain" className="flush" onClick={onRemove}>
                {t("ringing.removeAlarm")}
            </Button>
        </div>
    );
}

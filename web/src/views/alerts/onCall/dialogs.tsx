/** The dialogs for overrides, swaps and handover notes. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import {
    membersOf,
    periodsOf,
    shiftFormat,
    wallTime,
    type Period,
    type Schedule,
} from "../../../client/alerts/rotas.ts";
import { Field } from "../../../design/Field.tsx";
import { useClient } from "../../ClientContext.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { FormDialog, PersonButton, PersonName, Select } from "../../parts/controls.tsx";
import { namesOf } from "./Week.tsx";

type LocalPeriod = Schemas["LocalPeriod"];

interface Props {
    id: string;
    schedule: Schedule;
    onClose: () => void;
}

const local = ({ rota }: Schedule, { start, end }: Period): LocalPeriod => ({
    start: wallTime(start, rota.zone),
    end: wallTime(end, rota.zone),
});

const optionsOf = (schedule: Schedule, people: string[]) =>
    people.map((user) => [user, namesOf(schedule, [user])] as const);

function PeriodFields({ value, onChange }: { value: LocalPeriod; onChange: (period: LocalPeriod) => void }) {
    const t = useTranslation();
    return (
        <div className="oc-fields oc-wide">
            <Field
                label={t("onCall.start")}
                type="datetime-local"
                required
                value={value.start}
                onChange={(event) => onChange({ ...value, start: event.target.value })}
            />
            <Field
                label={t("onCall.end")}
                type="datetime-local"
                required
                min={value.start}
                value={value.end}
                onChange={(event) => onChange({ ...value, end: event.target.value })}
            />
        </div>
    );
}

export function OverrideDialog({ id, schedule, initial, onClose }: Props & { initial: Period }) {
    const t = useTranslation();
    const [key] = useState(() => crypto.randomUUID());
    const [period, setPeriod] = useState(local(schedule, initial));
    const [person, setPerson] = useState("");
    const [replaces, setReplaces] = useState<string | null>(null);
    return (
        <FormDialog
            title={t("onCall.addOverride")}
            label={t("alerts.save")}
            disabled={!person}
            submit={(api) => api.addOverride(id, key, { period, person, replaces })}
            onClose={onClose}
        >
            <div className="row wrap">
                {person && <PersonName id={person} />}
                <PersonButton
                    withMe
                    label={t("onCall.choosePerson")}
                    onChoose={(chosen) => setPerson(chosen.user_id)}
                />
            </div>
            <Select
                label={t("onCall.replaces")}
                value={replaces}
                options={[[null, t("onCall.everybodyOnDuty")], ...optionsOf(schedule, Object.keys(schedule.names))]}
                onChange={setReplaces}
            />
            <PeriodFields value={period} onChange={setPeriod} />
            <p className="hint">{t("onCall.timesIn", { zone: schedule.rota.zone })}</p>
        </FormDialog>
    );
}

interface ShiftChoiceProps {
    label: string;
    schedule: Schedule;
    user: string;
    value: LocalPeriod | null;
    onChange: (period: LocalPeriod | null) => void;
}

/** Chooses a shift of a person, which can then be shortened. */
function ShiftChoice({ label, schedule, user, value, onChange }: ShiftChoiceProps) {
    const format = shiftFormat(useLanguage(), schedule.rota.zone);
    const [index, setIndex] = useState(-1);
    const periods = periodsOf(schedule, user);
    const choose = (chosen: number): void => {
        const period = periods[chosen];
        setIndex(chosen);
        onChange(period ? local(schedule, period) : null);
    };
    return (
        <>
            <Select
                label={label}
                value={index}
                options={[
                    [-1, "—"],
                    ...periods.map(({ start, end }, at) => [at, format.formatRange(start, end)] as const),
                ]}
                onChange={choose}
            />
            {value && <PeriodFields value={value} onChange={onChange} />}
        </>
    );
}

export function SwapDialog({ id, schedule, onClose }: Props) {
    const t = useTranslation();
    const me = useClient().session.userId;
    const others = membersOf(schedule).filter((user) => user !== me && !schedule.inactive.includes(user));
    const [key] = useState(() => crypto.randomUUID());
    const [to, setTo] = useState(others[0] ?? "");
    const [give, setGive] = useState<LocalPeriod | null>(null);
    const [take, setTake] = useState<LocalPeriod | null>(null);
    return (
        <FormDialog
            title={t("onCall.askSwap")}
            label={t("onCall.sendRequest")}
            disabled={!give || !to}
            submit={(api) => api.askSwap(id, key, { to, give: give!, take })}
            onClose={onClose}
        >
            <ShiftChoice label={t("onCall.yourShift")} schedule={schedule} user={me} value={give} onChange={setGive} />
            <Select
                label={t("onCall.askWhom")}
                value={to}
                options={optionsOf(schedule, others)}
                onChange={(user) => {
                    setTo(user);
                    setTake(null);
                }}
            />
            <ShiftChoice
                key={to}
                label={t("onCall.inReturn")}
                schedule={schedule}
                user={to}
                value={take}
                onChange={setTake}
            />
            <p className="hint">{t("onCall.swapHint")}</p>
        </FormDialog>
    );
}

export function NoteDialog({ id, schedule, onClose }: Props) {
    const t = useTranslation();
    const [text, setText] = useState(schedule.note?.text ?? "");
    return (
        <FormDialog
            title={t("onCall.note")}
            label={t("alerts.save")}
            submit={(api) => api.setNote(id, text)}
            onClose={onClose}
        >
            <textarea
                className="in"
                aria-label={t("onCall.note")}
                rows={5}
                maxLength={1_000}
                value={text}
                onChange={(event) => setText(event.target.value.replaceAll("\t", " "))}
            />
            <p className="hint">{t("onCall.noteHint")}</p>
        </FormDialog>
    );
}

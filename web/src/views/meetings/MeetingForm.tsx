/** Creates or changes a meeting. Every field is optional, so a link takes one more press. */
import { useId, useState, type FormEvent } from "react";
import { DiallingRefused, InvalidMeeting, type MeetingDetails, type Schemas } from "../../client/calls/meetingsApi.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import { parseAddresses } from "../../model/meetings.ts";
import { localpart } from "../../model/names.ts";
import { fromLocalInput, toLocalInput } from "../../model/time.ts";
import { whyNotDialled } from "../calls/telephoneTexts.ts";
import { useClient } from "../ClientContext.ts";
import { useTelephony } from "../data/useTelephony.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { FormButtons } from "../FormButtons.tsx";
import { PeoplePicker } from "../people/PeoplePicker.tsx";
import { usePeopleChoice } from "../people/usePeopleChoice.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useMeetings } from "./useMeetings.ts";

type Schedule = Schemas["MeetingSchedule"];

export const RECURRENCES = {
    once: "meetings.once",
    daily: "meetings.daily",
    weekdays: "meetings.weekdays",
    weekly: "meetings.weekly",
} as const;

const HALF_HOUR_MS = 1_800_000;

const scrollIntoView = (element: HTMLElement | null): void => element?.scrollIntoView({ block: "nearest" });
const isUserId = (invitee: string): boolean => invitee.startsWith("@");

/** In the time zone of this device. The server checks it in that of the meeting. */
function isPast({ start, zone, minutes, recurrence, until }: Schedule): boolean {
    const last = recurrence === "once" ? start : until && `${until}${start.slice(10)}`;
    return !!last && zone === nextHalfHour().zone && fromLocalInput(last) + minutes * 60_000 <= Date.now();
}

function nextHalfHour(): Schedule {
    const start = toLocalInput(Math.ceil(Date.now() / HALF_HOUR_MS) * HALF_HOUR_MS);
    return {
        start,
        zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
        minutes: 30,
        recurrence: "once",
        until: null,
    };
}

interface Props {
    /** Null for a new meeting. */
    before: MeetingDetails | null;
    onSaved: (details: MeetingDetails) => void;
    onClose: () => void;
}

export function MeetingForm({ before, onSaved, onClose }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const { api, list } = useMeetings();
    const sendsMail = useStore(list)?.sends_mail ?? false;
    const form = useId();
    const action = useAsyncAction();
    const invited = before?.invitees ?? [];
    const [transaction_id] = useState(() => crypto.randomUUID());
    const [title, setTitle] = useState(before?.meeting.title ?? "");
    const [schedule, setSchedule] = useState(before?.meeting.schedule ?? null);
    const [title_in_subject, setTitleInSubject] = useState(before?.title_in_subject ?? true);
    const [isTownHall, setTownHall] = useState(false);
    const offersTelephones = useTelephony() && before?.telephones !== "forbidden";
    // Null leaves it as it is, because a host may change it in the call meanwhile.
    const [telephones, setTelephones] = useState<boolean | null>(null);
    const people = usePeopleChoice(() =>
        invited
            .filter(isUserId)
            .map((id) => ({ id, name: sdk.getUser(id)?.displayName ?? localpart(id), avatar: null })),
    );
    const [addressText, setAddressText] = useState(invited.filter((one) => !isUserId(one)).join(", "));
    const [problem, setProblem] = useState<string | null>(null);
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        const { addresses, invalid } = parseAddresses(addressText);
        if (schedule && isPast(schedule)) return setProblem(t("meetings.past"));
        if (!people.confirm()) return;
        setProblem(invalid && t("meetings.badAddress", { address: invalid }));
        if (invalid) return;
        const input = {
            title_in_subject,
            title,
            schedule,
            ...(telephones !== null && { telephones }),
            language: before?.language ?? language,
            invitees: [...people.chosen.map(({ id }) => id), ...addresses],
        };
        const saved = before
            ? api.change(before.meeting.id, input)
            : api.create({ ...input, transaction_id, town_hall: isTownHall });
        void action.run(() =>
            saved.then(onSaved, (error) => {
                if (error instanceof DiallingRefused) return setProblem(t(whyNotDialled(error)));
                if (!(error instanceof InvalidMeeting)) throw error;
                setProblem(t("meetings.rejected", { reason: error.reason }));
            }),
        );
    };
    const error = problem ?? (action.error && t(action.error));
    const footer = (
        <FormButtons
            form={form}
            label={t(before ? "meetings.save" : "meetings.create")}
            busy={action.busy}
            onCancel={onClose}
        />
    );
    return (
        <Dialog
            title={t(before ? "meetings.edit" : "meetings.new")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={footer}
        >
            <form id={form} className="stack meeting-form" onSubmit={submit} onInput={() => setProblem(null)}>
                <Field
                    label={t("meetings.title")}
                    hint={t("meetings.titleHint")}
                    maxLength={200}
                    value={title}
                    onChange={(event) => setTitle(event.target.value)}
                />
                <Switch
                    label={t("meetings.withTime")}
                    checked={schedule !== null}
                    onChange={(on) => setSchedule(on ? nextHalfHour() : null)}
                />
                {schedule && (
                    <TimeFields schedule={schedule} onChange={(change) => setSchedule({ ...schedule, ...change })} />
                )}
                {before?.dates.some((date) => date.is_exception) && <p className="hint">{t("meetings.datesReset")}</p>}
                <PeoplePicker label={t("meetings.colleagues")} choice={people} />
                {(sendsMail || addressText !== "") && (
                    <Field
                        label={t("meetings.addresses")}
                        inputMode="email"
                        value={addressText}
                        onChange={(event) => setAddressText(event.target.value)}
                    />
                )}
                {sendsMail && (
                    <Switch
                        label={t("meetings.titleInSubject")}
                        hint={t("meetings.titleInSubjectHint")}
                        checked={title_in_subject}
                        onChange={setTitleInSubject}
                    />
                )}
                {!before && (
                    <Switch
                        label={t("meetings.townHall")}
                        hint={t("meetings.townHallHint")}
                        checked={isTownHall}
                        onChange={setTownHall}
                    />
                )}
                {offersTelephones && (
                    <Switch
                        label={t("telephones.allow")}
                        hint={t("telephones.allowHint")}
                        checked={telephones ?? before?.telephones === "allowed"}
                        onChange={setTelephones}
                    />
                )}
                {error && (
                    <div key={error} ref={scrollIntoView}>
                        <ErrorText text={error} />
                    </div>
                )}
            </form>
        </Dialog>
    );
}

function TimeFields({ schedule, onChange }: { schedule: Schedule; onChange: (change: Partial<Schedule>) => void }) {
    const t = useTranslation();
    const { start, zone, minutes, recurrence, until } = schedule;
    return (
        <div className="meeting-times">
            <Field
                label={t("meetings.start")}
                hint={zone}
                type="datetime-local"
                required
                value={start}
                onChange={({ target }) => onChange({ start: target.value })}
            />
            <Field
                label={t("meetings.minutes")}
                type="number"
                required
                min={1}
                max={1440}
                value={minutes || ""}
                onChange={({ target }) => onChange({ minutes: Number(target.value) })}
            />
            <label className="field">
                <span className="lab">{t("meetings.repeats")}</span>
                <select
                    className="in"
                    value={recurrence}
                    onChange={({ target }) => onChange({ recurrence: target.value as Schedule["recurrence"] })}
                >
                    {Object.entries(RECURRENCES).map(([value, label]) => (
                        <option key={value} value={value}>
                            {t(label)}
                        </option>
                    ))}
                </select>
            </label>
            {recurrence !== "once" && (
                <Field
                    label={t("meetings.until")}
                    hint={t("meetings.untilHint")}
                    type="date"
                    min={start.slice(0, 10)}
                    value={until ?? ""}
                    onChange={({ target }) => onChange({ until: target.value || null })}
                />
            )}
        </div>
    );
}

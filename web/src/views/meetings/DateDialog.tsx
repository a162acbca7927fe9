/** Moves, cancels or restores one date of a series. */
import { useId, useState, type FormEvent } from "react";
import { InvalidMeeting, type MeetingDetails, type Schemas } from "../../client/calls/meetingsApi.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Switch } from "../../design/Switch.tsx";
import { localeOf } from "../../model/time.ts";
import { ErrorLine, ErrorText } from "../ErrorLine.tsx";
import { FormButtons } from "../FormButtons.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useMeetings } from "./useMeetings.ts";

export function DateDialog({
    details,
    onDone,
}: {
    details: MeetingDetails;
    onDone: (details: MeetingDetails) => void;
}) {
    const t = useTranslation();
    const { api } = useMeetings();
    const form = useId();
    const action = useAsyncAction();
    const { meeting, dates } = details;
    const [{ day, start }, setDate] = useState<Schemas["DateException"]>(dates[0]!);
    const [reason, setReason] = useState("");
    const format = new Intl.DateTimeFormat(localeOf(useLanguage()), { dateStyle: "full", timeZone: "UTC" });
    const close = (): void => onDone(details);
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        void action.run(() =>
            api.changeDate(meeting.id, { day, start }).then(onDone, (error) => {
                if (!(error instanceof InvalidMeeting)) throw error;
                setReason(error.reason);
            }),
        );
    };
    const footer = <FormButtons form={form} label={t("meetings.save")} busy={action.busy} onCancel={close} />;
    return (
        <Dialog title={t("meetings.changeDate")} closeLabel={t("shell.close")} onClose={close} footer={footer}>
            <form id={form} className="stack" onSubmit={submit} onInput={() => setReason("")}>
                <label className="field">
                    <span className="lab">{t("meetings.date")}</span>
                    <select className="in" value={day} onChange={({ target }) => setDate(dates[target.selectedIndex]!)}>
                        {dates.map((date) => (
                            <option key={date.day} value={date.day}>
                                {format.format(Date.parse(date.day))}
                                {date.is_exception &&
                                    ` · ${t(date.start ? "meetings.dateMoved" : "meetings.dateCancelled")}`}
                            </option>
                        ))}
                    </select>
                </label>
                <Switch
                    label={t("meetings.takesPlace")}
                    checked={start !== null}
                    onChange={(on) =>
                        setDate({ day, start: on ? `${day}T${meeting.schedule?.start.slice(11, 16)}` : null })
                    }
                />
                {start !== null && (
                    <Field
                        label={t("meetings.start")}
                        hint={meeting.schedule?.zone}
                        type="datetime-local"
                        required
                        value={start}
                        onChange={({ target }) => setDate({ day, start: target.value })}
                    />
                )}
                {reason && <ErrorText text={t("meetings.rejected", { reason })} />}
                <ErrorLine error={action.error} />
            </form>
        </Dialog>
    );
}

export function ChangedDates({ dates }: Pick<MeetingDetails, "dates">) {
    const t = useTranslation();
    const format = new Intl.DateTimeFormat(localeOf(useLanguage()), { dateStyle: "medium", timeZone: "UTC" });
    const dayOf = (time: string): string => format.format(Date.parse(time.slice(0, 10)));
    return dates
        .filter((date) => date.is_exception)
        .map(({ day, start }) => (
            <p key={day} className="sm muted">
                {dayOf(day)} ·{" "}
                {start
                    ? `${t("meetings.dateMoved")} → ${dayOf(start)}, ${start.slice(11, 16)}`
                    : t("meetings.dateCancelled")}
            </p>
        ));
}

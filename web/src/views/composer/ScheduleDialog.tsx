/** Chooses when a message is sent. */
import { useId, useState, type FormEvent } from "react";
import { serverNow } from "../../client/serverTime.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { reminderTimes } from "../../model/saved.ts";
import { DELAY_MS_MAX } from "../../model/scheduled.ts";
import { fromLocalInput, toLocalInput } from "../../model/time.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { FormButtons } from "../FormButtons.tsx";
import { TIME_LABELS } from "../saved/reminderMenu.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

interface Props {
    schedule: (at: number) => Promise<void>;
    onClose: () => void;
}

export default function ScheduleDialog({ schedule, onClose }: Props) {
    const t = useTranslation();
    const [time, setTime] = useState("");
    const action = useAsyncAction();
    const form = useId();
    const [now] = useState(serverNow);
    const latest = now + DELAY_MS_MAX;
    const at = fromLocalInput(time);
    const error = at === 0 ? null : at <= now ? "shell.statusPast" : at > latest ? "messages.laterMax" : null;
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (at > 0 && !error && (await action.run(() => schedule(at)))) onClose();
    };
    return (
        <Dialog
            title={t("composer.later")}
            closeLabel={t("timeline.closeThis")}
            onClose={onClose}
            footer={
                <FormButtons
                    form={form}
                    label={t("messages.schedule")}
                    busy={action.busy}
                    disabled={at === 0 || error !== null}
                    onCancel={onClose}
                />
            }
        >
            <form id={form} className="form" onSubmit={(event) => void submit(event)}>
                <div className="row wrap">
                    {reminderTimes(now)
                        .filter(([, suggested]) => suggested < latest)
                        .map(([id, suggested]) => (
                            <button
                                key={id}
                                type="button"
                                className="chip"
                                aria-pressed={time === toLocalInput(suggested)}
                                onClick={() => setTime(toLocalInput(suggested))}
                            >
                                {t(TIME_LABELS[id])}
                            </button>
                        ))}
                </div>
                <Field
                    label={t("messages.laterTime")}
                    hint={t("messages.laterHint")}
                    name="time"
                    type="datetime-local"
                    value={time}
                    min={toLocalInput(now)}
                    max={toLocalInput(latest)}
                    error={error && t(error)}
                    onChange={(event) => setTime(event.target.value)}
                />
            </form>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

/** Sets the user's status, until when it applies, and whether notifications are muted meanwhile. */
import { useId, useState, type FormEvent } from "react";
import { ownStatusOf } from "../../client/people/ownStatus.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { fromLocalInput, toLocalInput } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

const PRESETS: readonly (readonly [string, TranslationKey])[] = [
    ["🩺", "shell.statusSurgery"],
    ["📅", "shell.statusMeeting"],
    ["☕", "shell.statusBreak"],
    ["🌙", "shell.statusOffDuty"],
    ["🏠", "shell.statusHome"],
    ["🌴", "shell.statusHoliday"],
];
const MINUTE_MS = 60_000;
const DURATIONS: readonly (readonly [number, TranslationKey])[] = [
    [30, "shell.halfHour"],
    [60, "shell.oneHour"],
    [240, "shell.fourHours"],
    [720, "shell.twelveHours"],
];

export default function StatusDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const store = ownStatusOf(useClient());
    const stored = useStore(store);
    const [text, setText] = useState(stored?.text ?? "");
    const [emoji, setEmoji] = useState(stored?.emoji ?? "");
    const [until, setUntil] = useState(stored?.until ? toLocalInput(stored.until) : "");
    const [busy, setBusy] = useState(stored?.busy ?? false);
    const action = useAsyncAction();
    const form = useId();
    const end = fromLocalInput(until);
    const ended = end > 0 && end <= serverNow();
    // Otherwise somebody who forgets to end it would miss messages.
    const endless = busy && end === 0;
    const save = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (ended || endless || (text.trim() === "" && !busy)) return;
        if (await action.run(() => store.change({ text: text.trim(), emoji, until: end, busy }))) onClose();
    };
    const clear = async (): Promise<void> => {
        if (await action.run(() => store.change(null))) onClose();
    };
    return (
        <Dialog
            title={t("shell.status")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    {stored && (
                        <Button className="first" disabled={action.busy} onClick={() => void clear()}>
                            {t("shell.statusClear")}
                        </Button>
                    )}
                    <Button
                        variant="primary"
                        type="submit"
                        form={form}
                        disabled={action.busy || ended || endless || (text.trim() === "" && !busy)}
                    >
                        {t("shell.statusSave")}
                    </Button>
                </>
            }
        >
            <form id={form} className="form" onSubmit={(event) => void save(event)}>
                <Field
                    label={t("shell.statusText")}
                    name="status"
                    value={text}
                    maxLength={80}
                    autoComplete="off"
                    onChange={(event) => {
                        setText(event.target.value);
                        setEmoji("");
                    }}
                />
                <div className="row wrap">
                    {PRESETS.map(([picture, key]) => (
                        <button
                            key={key}
                            type="button"
                            className="chip"
                            aria-pressed={text === t(key)}
                            onClick={() => {
                                setText(t(key));
                                setEmoji(picture);
                            }}
                        >
                            {picture} {t(key)}
                        </button>
                    ))}
                </div>
                <Field
                    label={t("shell.statusUntil")}
                    name="until"
                    type="datetime-local"
                    value={until}
                    min={toLocalInput(serverNow())}
                    error={ended ? t("shell.statusPast") : null}
                    hint={endless ? t("shell.statusNeedsEnd") : null}
                    onChange={(event) => setUntil(event.target.value)}
                />
                <div className="row wrap">
                    {DURATIONS.map(([minutes, key]) => (
                        <button
                            key={key}
                            type="button"
                            className="chip"
                            onClick={() => setUntil(toLocalInput(serverNow() + minutes * MINUTE_MS))}
                        >
                            {t(key)}
                        </button>
                    ))}
                </div>
                <Switch label={t("people.busy")} hint={t("shell.busyHint")} checked={busy} onChange={setBusy} />
            </form>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

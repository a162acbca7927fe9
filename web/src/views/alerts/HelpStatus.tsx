/** After a call for help: who has taken over, and the question where the person is. */
import { useState } from "react";
import { NOTE_CHARS_MAX, type InboxEntry } from "../../client/alerts/api.ts";
import { NEED_HELP, needsHelp } from "../../client/alerts/news.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { Trans } from "../Trans.tsx";
import { useInboxStore, useQueue } from "../data/useAlerts.ts";
import { useTranslation } from "../useTranslation.ts";
import { waitingAnswer } from "../../client/alerts/actionQueue.ts";
import { useUndelivered } from "./offline/Undelivered.tsx";

export function HelpStatus({ entry }: { entry: InboxEntry }) {
    const t = useTranslation();
    const { alert, helper, location } = entry;
    const { locationDrafts } = useInboxStore();
    const queue = useQueue();
    const [text, setText] = useState(locationDrafts.get(alert.id) ?? "");

    const waiting = waitingAnswer(useUndelivered(alert.id), alert.id);
    const isAsking = waiting ? alert.check_in && waiting.choice === NEED_HELP : needsHelp(entry);
    if (!isAsking) return null;

    const type = (typed: string): void => {
        locationDrafts.set(alert.id, typed);
        setText(typed);
    };

    const send = (): void => {
        if (text.trim()) void queue.add({ kind: "location", subject: alert.id, title: alert.title, text: text.trim() });
        type("");
    };

    return (
        <form
            className="al-help"
            onSubmit={(event) => {
                event.preventDefault();
                send();
            }}
        >
            {needsHelp(entry) && (
                <div role="status" className={helper ? "al-note ok" : "al-note urgent"}>
                    <p className="b">
                        {helper ? (
                            <Trans of="alerts.helpTakenOver" name={<Name of={helper.name} />} />
                        ) : (
                            t("alerts.helpWaiting")
                        )}
                    </p>
                    {location && <p>{t("alerts.locationSent", { location })}</p>}
                </div>
            )}
            <Field
                label={t("alerts.whereAreYou")}
                hint={t("alerts.whereHint")}
                required
                autoComplete="off"
                maxLength={NOTE_CHARS_MAX}
                value={text}
                onChange={(event) => type(event.target.value)}
            />
            <Button type="submit" variant={location ? "default" : "primary"}>
                {t("alerts.sendLocation")}
            </Button>
        </form>
    );
}

/** After a call for help has gone out: who has taken over, and the question where the person is. */
import { useState } from "react";
import { NOTE_CHARS_MAX, type InboxEntry } from "../../client/alerts/api.ts";
import { needsHelp } from "../../client/alerts/news.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { ErrorText } from "../ErrorLine.tsx";
import { Trans } from "../Trans.tsx";
import { useAlertAction, useInboxStore } from "../data/useAlerts.ts";
import { useTranslation } from "../useTranslation.ts";

export function HelpStatus({ entry }: { entry: InboxEntry }) {
    const t = useTranslation();
    const inbox = useInboxStore();
    const action = useAlertAction();
    const [text, setText] = useState("");
    const { alert, helper, location } = entry;
    if (!needsHelp(entry)) return null;

    const send = async (): Promise<void> => {
        await inbox.api.setLocation(alert.id, text);
        await inbox.refresh();
        setText("");
    };

    return (
        <form
            className="al-help"
            onSubmit={(event) => {
                event.preventDefault();
                action.run(send);
            }}
        >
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
            <Field
                label={t("alerts.whereAreYou")}
                hint={t("alerts.whereHint")}
                required
                autoComplete="off"
                maxLength={NOTE_CHARS_MAX}
                value={text}
                onChange={(event) => setText(event.target.value)}
            />
            {action.error && <ErrorText text={action.error} />}
            <Button type="submit" variant={location ? "default" : "primary"} disabled={action.busy}>
                {t("alerts.sendLocation")}
            </Button>
        </form>
    );
}

/** A button that asks for the text of an update, a note, a task or the closing summary. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { DurationSelect, FormDialog } from "../../parts/controls.tsx";
import { TextArea } from "../../parts/TextArea.tsx";
import { UPDATE_INTERVALS, useChange } from "./useChange.ts";

const TEXTS = {
    update: ["incidents.postUpdate", "incidents.situation"],
    note: ["incidents.addNote", "incidents.note"],
    add_task: ["incidents.addTask", "incidents.task"],
    close: ["incidents.close", "incidents.summary"],
} as const;

export function EntryButton({ incident, kind }: { incident: Schemas["IncidentSummary"]; kind: keyof typeof TEXTS }) {
    const t = useTranslation();
    const change = useChange(incident.id);
    const [text, setText] = useState<string | null>(null);
    const [seconds, setSeconds] = useState(incident.update_seconds);
    const [action, label] = TEXTS[kind];
    return (
        <>
            <Button variant={kind === "update" ? "primary" : undefined} onClick={() => setText("")}>
                {t(action)}
            </Button>
            {text !== null && (
                <FormDialog
                    title={t(action)}
                    label={t(action)}
                    critical={kind === "close"}
                    submit={change(kind === "update" ? { kind, text, next_seconds: seconds } : { kind, text })}
                    onClose={() => setText(null)}
                >
                    {kind === "close" && <p>{t("incidents.closeHint")}</p>}
                    {kind === "add_task" ? (
                        <Field
                            label={t(label)}
                            required
                            maxLength={200}
                            value={text}
                            onChange={(event) => setText(event.target.value)}
                        />
                    ) : (
                        <TextArea label={t(label)} value={text} onChange={setText} />
                    )}
                    {kind === "update" && (
                        <DurationSelect
                            label={t("incidents.nextIn")}
                            value={seconds}
                            usual={UPDATE_INTERVALS}
                            onChange={setSeconds}
                        />
                    )}
                    <p className="hint">{t("incidents.notEncrypted")}</p>
                </FormDialog>
            )}
        </>
    );
}

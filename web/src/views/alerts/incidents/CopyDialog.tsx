/** Copies a message of an incident's room to its timeline, where it is no longer encrypted. */
import { useTranslation } from "../../useTranslation.ts";
import { FormDialog } from "../../parts/controls.tsx";
import { useChange } from "./useChange.ts";
import "../alertCard.css";
import "../alerts.css";

const CHARS_MAX = 2_000;

export default function CopyDialog(props: { incident: string; eventId: string; text: string; onClose: () => void }) {
    const t = useTranslation();
    const change = useChange(props.incident);
    const chars = [...props.text.replace(/[^\P{Cc}\n\t]/gu, "")];
    const text = (chars.length > CHARS_MAX ? [...chars.slice(0, CHARS_MAX - 1), "…"] : chars).join("");
    return (
        <FormDialog
            title={t("timeline.addToIncident")}
            label={t("timeline.addToIncident")}
            submit={change({ kind: "message", event_id: props.eventId, text })}
            onClose={props.onClose}
        >
            <p className="al-note info al-text" dir="auto">
                <span className="lines">{text}</span>
            </p>
            <p>{t("incidents.notEncrypted")}</p>
        </FormDialog>
    );
}

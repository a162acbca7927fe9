/** What the sender and officers can do with an alert. The buttons move with the width of the screen; an open dialog stays. */
import { useState } from "react";
import { NOTE_CHARS_MAX, type AlertsApi, type Board } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { languageNames } from "../../parts/alertLabels.ts";
import { FormDialog } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { MeetingButton } from "../MeetingButton.tsx";
import { TakenSteps } from "../StepList.tsx";
import { Headcount } from "./Figures.tsx";
import { Sites } from "./Sites.tsx";

export type BoardAction = "update" | "escalate" | "end" | "withdraw";

interface DialogProps {
    board: Board;
    onClose: () => void;
}

const CLOSING_TEXTS = {
    end: { label: "alerts.end", hint: "alerts.endHint" },
    withdraw: { label: "alerts.withdraw", hint: "alerts.withdrawHint" },
} as const;

export function ActionButtons({ board, onChoose }: { board: Board; onChoose: (action: BoardAction) => void }) {
    const t = useTranslation();
    const { id, closure } = board.alert;
    if (closure?.ending === "withdrawn") return null;

    return (
        <>
            {!closure && (
                <Button variant="primary" onClick={() => onChoose("update")}>
                    {t("alerts.sendUpdate")}
                </Button>
            )}
            {!closure && <Button onClick={() => onChoose("end")}>{t("alerts.end")}</Button>}
            {board.next_step_at && <Button onClick={() => onChoose("escalate")}>{t("alerts.escalate")}</Button>}
            <MeetingButton
                isOpen={typeof board.meeting_links_unsent === "number"}
                open={(api) => api.openMeeting(id)}
            />
            <Button variant="outline-critical" onClick={() => onChoose("withdraw")}>
                {t("alerts.withdraw")}
            </Button>
        </>
    );
}

export function ActionDialog({ action, ...props }: DialogProps & { action: BoardAction }) {
    if (action === "update") return <UpdateDialog {...props} />;
    if (action === "escalate") return <EscalationDialog {...props} />;
    return <ClosingDialog how={action} {...props} />;
}

function UpdateDialog({ board, onClose }: DialogProps) {
    const t = useTranslation();
    const ownLanguage = useLanguage();
    const [texts, setTexts] = useState<Record<string, string>>({});
    // Another attempt with the same words has the same id, so nobody gets them twice.
    const [transaction, setTransaction] = useState(() => crypto.randomUUID());
    const { alert } = board;

    const send = (api: AlertsApi): Promise<unknown> => {
        const textIn = (language: string): string => texts[language]?.trim() ?? "";
        const translations = board.translations
            .filter(textIn)
            .map((language) => ({ language, text: textIn(language) }));
        return api.update(alert.id, { transaction_id: transaction, text: textIn(alert.language), translations });
    };

    const field = (language: string) => (
        <label key={language} className="field">
            <span className="lab">{t("alerts.whatIsNew", { language: languageNames([language], ownLanguage) })}</span>
            <textarea
                className="in"
                rows={3}
                lang={language}
                required={language === alert.language}
                maxLength={NOTE_CHARS_MAX}
                value={texts[language] ?? ""}
                onChange={(event) => {
                    setTexts({ ...texts, [language]: event.target.value });
                    setTransaction(crypto.randomUUID());
                }}
            />
        </label>
    );

    return (
        <FormDialog title={t("alerts.update")} label={t("alerts.sendUpdate")} submit={send} onClose={onClose}>
            <p>{t("alerts.updateHint")}</p>
            {field(alert.language)}
            {board.translations.length > 0 && (
                <details className="al-details">
                    <summary>{t("alerts.optionalTranslations")}</summary>
                    <div className="al-form">
                        <p className="hint">{t("alerts.translationsHint")}</p>
                        {board.translations.map(field)}
                    </div>
                </details>
            )}
        </FormDialog>
    );
}

function EscalationDialog({ board, onClose }: DialogProps) {
    const t = useTranslation();
    // The timer may take the next step while the dialog is open.
    const [taken] = useState(board.steps_at.length);

    return (
        <FormDialog
            title={t("alerts.confirmEscalate")}
            label={t("alerts.escalate")}
            submit={(api) => api.escalate(board.alert.id, taken)}
            onClose={onClose}
        >
            <TakenSteps board={board} />
        </FormDialog>
    );
}

function ClosingDialog({ board, how, onClose }: DialogProps & { how: keyof typeof CLOSING_TEXTS }) {
    const t = useTranslation();
    const [note, setNote] = useState("");
    const { label, hint } = CLOSING_TEXTS[how];

    return (
        <FormDialog
            title={t(label)}
            label={t(label)}
            critical={how === "withdraw"}
            submit={(api) => api.close(board.alert.id, how, note)}
            onClose={onClose}
        >
            {board.check_in && <Headcount board={board} />}
            {board.check_in && <Sites sites={board.sites} />}
            <p>{t(hint)}</p>
            <Field
                label={t("alerts.note")}
                maxLength={NOTE_CHARS_MAX}
                value={note}
                onChange={(event) => setNote(event.target.value)}
            />
        </FormDialog>
    );
}

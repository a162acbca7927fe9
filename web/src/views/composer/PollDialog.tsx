/** Creates a poll. */
import { Plus, X } from "lucide-react";
import { useRef, useState, type KeyboardEvent } from "react";
import { flushSync } from "react-dom";
import { pollContent } from "../../model/poll.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { useClient } from "../ClientContext.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { useDialogCheck } from "../contentChecks/useDialogCheck.ts";
import { useTranslation } from "../useTranslation.ts";
import { sendMessage } from "./sendDraft.ts";

const ANSWERS_MAX = 20;

export default function PollDialog({
    roomId,
    threadId,
    onClose,
}: {
    roomId: string;
    threadId: string | null;
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const [question, setQuestion] = useState("");
    const [answers, setAnswers] = useState<readonly string[]>(["", ""]);
    const [open, setOpen] = useState(true);
    const [several, setSeveral] = useState(false);
    const given = [...new Set(answers.map((one) => one.trim()).filter(Boolean))];
    const fields = useRef<HTMLDivElement>(null);
    /** Enter moves on to the next option, and adds one after the last. */
    const next = (event: KeyboardEvent, index: number): void => {
        if (event.key !== "Enter" || event.nativeEvent.isComposing || answers[index]?.trim() === "") return;
        event.preventDefault();
        // The next key already belongs to the next option.
        if (index + 1 === answers.length && answers.length < ANSWERS_MAX) flushSync(() => setAnswers([...answers, ""]));
        fields.current?.querySelectorAll("input")[index + 1]?.focus();
    };
    const ready = question.trim() !== "" && given.length >= 2;
    const { isChecking, passes } = useDialogCheck();
    const send = async (): Promise<void> => {
        if (!(await passes({ to: [roomId], texts: [question, ...given] }))) return;
        const content = pollContent(question.trim(), given, open, several ? given.length : 1, () =>
            crypto.randomUUID(),
        );
        void sendMessage(client, { roomId, threadId }, { type: "org.matrix.msc3381.poll.start", content });
        onClose();
    };
    return (
        <Dialog
            title={t("messages.pollTitle")}
            closeLabel={t("timeline.closeThis")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("composer.cancel")}</Button>
                    <Button variant="primary" disabled={!ready} busy={isChecking} onClick={() => void send()}>
                        {t("messages.pollStart")}
                    </Button>
                </>
            }
        >
            <Field
                label={t("messages.pollQuestion")}
                value={question}
                maxLength={300}
                autoFocus
                onChange={(event) => setQuestion(event.target.value)}
                onKeyDown={(event) => next(event, -1)}
            />
            <div className="stack" ref={fields}>
                {answers.map((answer, index) => (
                    <div key={index} className="row">
                        <input
                            className="in grow"
                            value={answer}
                            maxLength={200}
                            aria-label={t("messages.pollAnswer", { number: index + 1 })}
                            placeholder={t("messages.pollAnswer", { number: index + 1 })}
                            onChange={(event) =>
                                setAnswers(answers.map((one, at) => (at === index ? event.target.value : one)))
                            }
                            onKeyDown={(event) => next(event, index)}
                        />
                        {answers.length > 2 && (
                            <IconButton
                                label={t("messages.pollRemove", { number: index + 1 })}
                                onClick={() => setAnswers(answers.filter((_one, at) => at !== index))}
                            >
                                <X className="i s" aria-hidden="true" />
                            </IconButton>
                        )}
                    </div>
                ))}
                {answers.length < ANSWERS_MAX && (
                    <div>
                        <Button variant="plain" size="small" onClick={() => setAnswers([...answers, ""])}>
                            <Plus className="i s" aria-hidden="true" /> {t("messages.pollAdd")}
                        </Button>
                    </div>
                )}
            </div>
            <label className="row">
                <input type="checkbox" checked={open} onChange={(event) => setOpen(event.target.checked)} />{" "}
                {t("messages.pollOpen")}
            </label>
            <label className="row">
                <input type="checkbox" checked={several} onChange={(event) => setSeveral(event.target.checked)} />{" "}
                {t("messages.pollSeveral")}
            </label>
            <LoadedHint to={[roomId]} texts={[question, ...given]} />
        </Dialog>
    );
}

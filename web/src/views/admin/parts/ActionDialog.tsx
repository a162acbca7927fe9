/** Confirms an administrative action, and asks for the reason. */
import { useId, useState, type FormEvent, type ReactNode } from "react";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";

export interface ActionDialogProps {
    title: string;
    /** Explains the consequences. */
    effect: ReactNode;
    confirmLabel: string;
    irreversible?: boolean;
    /** Shown in a toast after the action. */
    doneMessage: string;
    /** Replaces the general text if the server refuses the action. */
    refusedMessage?: string;
    /** Whether to ask for a reason for the audit log. */
    asksReason?: boolean;
    run: (reason: string | null) => Promise<unknown>;
    onDone?: () => void;
    onClose: () => void;
    children?: ReactNode;
    disabled?: boolean;
    /** Returns false if a field is not right, and shows why. */
    validate?: () => boolean;
}

export function ActionDialog({
    title,
    effect,
    confirmLabel,
    irreversible,
    doneMessage,
    refusedMessage,
    asksReason = true,
    run,
    onDone,
    onClose,
    children,
    disabled,
    validate = () => true,
}: ActionDialogProps) {
    const t = useTranslation();
    const form = useId();
    const [reason, setReason] = useState("");
    const action = useAsyncAction({ toast: true });
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (action.busy || disabled || !validate()) return;
        if (!(await action.run(() => run(reason.trim() || null), doneMessage))) return;
        onClose();
        onDone?.();
    };
    return (
        <Dialog
            title={title}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button
                        type="submit"
                        form={form}
                        variant={irreversible ? "critical" : "primary"}
                        busy={action.busy}
                        disabled={action.busy || disabled}
                    >
                        {confirmLabel}
                    </Button>
                </>
            }
        >
            <form id={form} className="stack act-form" onSubmit={(event) => void submit(event)}>
                <p>{effect}</p>
                {children}
                {asksReason && (
                    <Field
                        label={t("admin.reason")}
                        name="reason"
                        hint={t("admin.reasonHint")}
                        value={reason}
                        maxLength={400}
                        onChange={(event) => setReason(event.target.value)}
                    />
                )}
                {action.error === "errors.forbidden" && refusedMessage ? (
                    <ErrorText text={refusedMessage} />
                ) : (
                    <ErrorLine error={action.error} />
                )}
            </form>
        </Dialog>
    );
}

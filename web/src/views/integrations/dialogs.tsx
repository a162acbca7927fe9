/** The dialogs that hooks and bots share. */
import { Copy } from "lucide-react";
import { useId, useState, type FormEvent, type ReactNode } from "react";
import { Rejection } from "../../client/alerts/api.ts";
import { toFailure } from "../../client/failures.ts";
import type { HookSecrets, IntegrationsApi } from "../../client/integrations/api.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { toasts } from "../../design/Toasts.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { FormButtons } from "../FormButtons.tsx";
import { useTranslation } from "../useTranslation.ts";
import { refresh, useIntegrationsApi } from "./useIntegrations.ts";
import "./integrations.css";

export interface Secret {
    label: TranslationKey;
    value: string | null | undefined;
}

export const secretsOf = ({ url, signing_secret }: HookSecrets): Secret[] => [
    { label: "hooks.url", value: url },
    { label: "hooks.signingSecret", value: signing_secret },
];

interface RequestDialogProps {
    title: string;
    /** What the form does. */
    label: string;
    critical?: boolean;
    /** If the result is a list of secrets, the dialog shows them before it closes. */
    submit: (api: IntegrationsApi) => Promise<Secret[] | Record<string, unknown>>;
    onClose: () => void;
    children: ReactNode;
}

/** A form that sends one request. */
export function RequestDialog({ title, submit, onClose, children, ...button }: RequestDialogProps) {
    const t = useTranslation();
    const api = useIntegrationsApi();
    const id = useId();
    const [state, setState] = useState<{ busy?: boolean; error?: string; secrets?: Secret[] }>({});
    const send = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        event.stopPropagation();
        if (state.busy) return;
        setState({ busy: true });
        try {
            const result = await submit(api);
            if (Array.isArray(result)) setState({ secrets: result });
            else onClose();
        } catch (error) {
            const reason = error instanceof Rejection ? error.message : null;
            setState({ error: reason ? t("hooks.rejected", { reason }) : t(errorMessage(toFailure(error).kind)) });
        }
        refresh();
    };
    const footer = state.secrets ? (
        <Button variant="primary" onClick={onClose}>
            {t("hooks.done")}
        </Button>
    ) : (
        <FormButtons form={id} busy={!!state.busy} onCancel={onClose} {...button} />
    );
    return (
        <Dialog title={title} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            {state.secrets ? (
                <Secrets secrets={state.secrets} />
            ) : (
                <form id={id} className="hooks" onSubmit={(event) => void send(event)}>
                    {children}
                    {state.error && <ErrorText text={state.error} />}
                </form>
            )}
        </Dialog>
    );
}

function Secrets({ secrets }: { secrets: Secret[] }) {
    const t = useTranslation();
    const copy = (value: string): void => {
        navigator.clipboard?.writeText(value).then(
            () => toasts.show({ title: t("timeline.copied") }),
            () => toasts.show({ title: t("hooks.notCopied") }),
        );
    };
    return (
        <div className="hooks">
            <p role="status">{t("hooks.shownOnce")}</p>
            {secrets
                .filter(({ value }) => value)
                .map(({ label, value }, index) => (
                    <Field
                        key={label}
                        label={t(label)}
                        readOnly
                        autoFocus={index === 0}
                        value={value!}
                        onFocus={(event) => event.target.select()}
                        button={
                            <IconButton label={t("hooks.copy")} onClick={() => copy(value!)}>
                                <Copy className="i" aria-hidden="true" />
                            </IconButton>
                        }
                    />
                ))}
        </div>
    );
}

/** A button that opens a `RequestDialog`. */
export function RequestButton(props: Omit<RequestDialogProps, "onClose">) {
    const [open, setOpen] = useState(false);
    return (
        <>
            <Button size="small" onClick={() => setOpen(true)}>
                {props.label}
            </Button>
            {open && <RequestDialog {...props} onClose={() => setOpen(false)} />}
        </>
    );
}

interface OptionProps {
    label: string;
    checked: boolean;
    required?: boolean;
    onChange: (checked: boolean) => void;
}

export function Option({ label, onChange, ...input }: OptionProps) {
    return (
        <label className="hook-option">
            <input type="checkbox" {...input} onChange={(event) => onChange(event.target.checked)} />
            {label}
        </label>
    );
}

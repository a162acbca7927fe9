/** What the forms of the mail server and the SMS gateway share: their fields, the test message and its result. */
import { useId, useState, type ReactNode } from "react";
import type { AlertsApi, Schemas } from "../../../../client/alerts/api.ts";
import { Button } from "../../../../design/Button.tsx";
import { Field, type FieldProps } from "../../../../design/Field.tsx";
import type { TranslationKey } from "../../../../i18n/i18n.ts";
import { ErrorText } from "../../../ErrorLine.tsx";
import { useAlertAction, useInboxStore } from "../../../data/useAlerts.ts";
import { useTranslation } from "../../../useTranslation.ts";
import { checkEmail, type Problem } from "./checks.ts";

/** What the server replaces in the request to a gateway. */
export const PLACEHOLDERS = { to: "{to}", digits: "{digits}", text: "{text}" };

const CAUSES: Record<Schemas["TestCause"], TranslationKey> = {
    certificate: "adminProviders.causeCertificate",
    encryption: "adminProviders.causeEncryption",
    credentials: "adminProviders.causeCredentials",
    sender: "adminProviders.causeSender",
    silent: "adminProviders.causeSilent",
    unreachable: "adminProviders.causeUnreachable",
    refused: "adminProviders.causeRefused",
    other: "adminProviders.causeOther",
};

export interface FormProps<Settings> {
    saved: Settings | null;
    /** Receives where the test message went, or null if the form was cancelled. */
    onClose: (testedWith: string | null) => void;
}

interface ProviderFormProps extends Pick<FormProps<unknown>, "onClose"> {
    recipient: "email" | "tel";
    checkRecipient?: (to: string) => Problem;
    save: (api: AlertsApi, to: string) => Promise<Schemas["TrialResult"]>;
    children: ReactNode;
}

export function ProviderForm({ recipient, checkRecipient = checkEmail, save, onClose, children }: ProviderFormProps) {
    const t = useTranslation();
    const action = useAlertAction();
    const inbox = useInboxStore();
    const [to, setTo] = useState("");
    const [failure, setFailure] = useState<Schemas["TestFailure"] | null>(null);

    const submit = async (api: AlertsApi): Promise<void> => {
        setFailure(null);
        const result = await save(api, to);
        setFailure(result.failure ?? null);
        if (!result.saved) return;

        onClose(to);
        await inbox.refresh();
    };

    return (
        <form
            className="al-form"
            onInvalid={(event) => {
                // The browser's own message would be in the browser's language.
                event.preventDefault();
                const first = event.currentTarget.querySelector<HTMLElement>("input:invalid");
                first?.closest("details")?.setAttribute("open", "");
                first?.focus();
            }}
            onSubmit={(event) => {
                event.preventDefault();
                action.run(submit);
            }}
        >
            {children}
            <TextField
                label={recipient === "email" ? "adminProviders.testAddress" : "adminProviders.testNumber"}
                hint={t("adminProviders.testHint")}
                inputMode={recipient}
                problem={checkRecipient(to)}
                required
                value={to}
                onChange={setTo}
            />
            {action.error && <ErrorText text={action.error} />}
            {failure && (
                <div role="alert" className="al-note critical">
                    <b>{t("adminProviders.failed")}</b>
                    <p>{t(CAUSES[failure.cause])}</p>
                    <p className="sm" lang="en">
                        {failure.detail}
                    </p>
                </div>
            )}
            <div className="row wrap">
                <Button type="submit" variant="primary" busy={action.busy} disabled={action.busy}>
                    {t("adminProviders.testAndSave")}
                </Button>
                <Button onClick={() => onClose(null)}>{t("shell.cancel")}</Button>
            </div>
        </form>
    );
}

interface Binding {
    value: string;
    onChange: (value: string) => void;
}

/** The texts of a form, and a function that connects a field to one of them. */
export function useTexts<Name extends string>(initial: Record<Name, string>) {
    const [texts, setTexts] = useState(initial);
    const bind = (name: Name): Binding => ({
        value: texts[name],
        onChange: (value) => setTexts((before) => ({ ...before, [name]: value })),
    });
    return [texts, bind] as const;
}

type TextFieldProps = Binding & { label: TranslationKey; problem?: Problem } & Omit<FieldProps, keyof Binding>;

/** A `problem` keeps the form from being sent, and is shown from that attempt until the next change. */
export function TextField({ label, problem, onChange, ...field }: TextFieldProps) {
    const t = useTranslation();
    const [isRefused, setRefused] = useState(false);

    const wrong = field.value ? problem : field.required && "adminProviders.required";
    // The browser checks numbers.
    const message = field.type === "number" ? "adminProviders.badNumber" : wrong;
    return (
        <Field
            label={t(label)}
            autoComplete="off"
            autoCapitalize="none"
            spellCheck={false}
            ref={(input) => input?.setCustomValidity(wrong || "")}
            error={isRefused && message ? t(message, PLACEHOLDERS) : null}
            onInvalid={() => setRefused(true)}
            onChange={(event) => {
                setRefused(false);
                onChange(event.target.value);
            }}
            {...field}
        />
    );
}

/** A secret that can be left empty if the saved one is kept. */
export function PasswordField({ isKept, ...field }: TextFieldProps & { isKept: boolean }) {
    const t = useTranslation();
    return (
        <TextField
            type="password"
            autoComplete="new-password"
            required={!isKept}
            hint={t(isKept ? "adminProviders.kept" : "adminProviders.neverShown")}
            {...field}
        />
    );
}

export function LinesField(props: Binding & { label: TranslationKey; hint?: string; placeholder?: string }) {
    const t = useTranslation();
    const id = useId();
    return (
        <div className="field">
            <label htmlFor={id}>{t(props.label)}</label>
            <textarea
                id={id}
                className="in"
                rows={3}
                autoComplete="off"
                spellCheck={false}
                aria-describedby={props.hint && `${id}-hint`}
                placeholder={props.placeholder}
                value={props.value}
                onChange={(event) => props.onChange(event.target.value)}
            />
            {props.hint && (
                <p className="hint" id={`${id}-hint`}>
                    {props.hint}
                </p>
            )}
        </div>
    );
}

export function MoreSettings({ children }: { children: ReactNode }) {
    const t = useTranslation();
    return (
        <details>
            <summary>{t("adminProviders.more")}</summary>
            <div className="al-form">{children}</div>
        </details>
    );
}

/** Sets a new password, after the owner of the account's e-mail address has confirmed a link. */
import { useState, type FormEvent } from "react";
import { requestPasswordReset, resetPassword, type Validation } from "../../client/session/addresses.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Switch } from "../../design/Switch.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { PasswordField } from "../PasswordField.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { SignInFrame } from "./SignInFrame.tsx";

export function ResetPassword({ onBack }: { onBack: () => void }) {
    const t = useTranslation();
    const action = useAsyncAction();
    const [validation, setValidation] = useState<Validation | null>(null);
    const [signOut, setSignOut] = useState(false);
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const [email, password] = [String(fields.get("email") ?? ""), String(fields.get("new-password") ?? "")];
        if (validation) void action.run(() => resetPassword(validation, password, signOut), t("signin.byMailDone"));
        else if (!/^[^@]+@[^@]+$/.test(email)) action.fail("signin.addressRequired");
        else void action.run(async () => setValidation(await requestPasswordReset(email)));
    };
    return (
        <SignInFrame onSubmit={submit}>
            <h1>{t("signin.byMailTitle")}</h1>
            {!action.done && (
                <Field
                    label={t("signin.address")}
                    name="email"
                    type="email"
                    autoComplete="email"
                    readOnly={validation !== null}
                    autoFocus
                />
            )}
            {validation && <p role="status">{action.done ?? t("signin.linkSent")}</p>}
            {validation && !action.done && (
                <>
                    <PasswordField label={t("signin.byMailPassword")} name="new-password" autoComplete="new-password" />
                    <Switch
                        label={t("signin.byMailSignOut")}
                        hint={t("signin.byMailSignOutHint")}
                        checked={signOut}
                        onChange={setSignOut}
                    />
                </>
            )}
            <ErrorLine error={action.error} />
            {!action.done && (
                <Button variant="primary" size="big" wide type="submit" busy={action.busy} disabled={action.busy}>
                    {t(validation ? "signin.byMailTitle" : "signin.sendLink")}
                </Button>
            )}
            <Button variant={action.done ? "primary" : "plain"} onClick={onBack}>
                {t("signin.byMailBack")}
            </Button>
        </SignInFrame>
    );
}

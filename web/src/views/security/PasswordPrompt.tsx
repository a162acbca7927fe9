/** Asks for the password when the server requires it for an action. */
import { useId, useState, type FormEvent } from "react";
import { sendingNotice } from "../../client/session/passwordProof.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { PasswordField } from "../PasswordField.tsx";
import { useTranslation } from "../useTranslation.ts";

export function PasswordPrompt() {
    const t = useTranslation();
    const question = useStore(useClient().reauthentication);
    const [password, setPassword] = useState("");
    const isSent = useStore(sendingNotice) !== null;
    const form = useId();
    if (!question) return null;
    if (question.url) {
        const open = (
            <>
                <Button onClick={question.cancel}>{t("shell.cancel")}</Button>
                <a className="btn pri" href={question.url} target="_blank" rel="noreferrer">
                    {t("security.openConfirmation")}
                </a>
            </>
        );
        return (
            <Dialog
                title={t("security.confirmItsYou")}
                closeLabel={t("shell.close")}
                onClose={question.cancel}
                footer={open}
            >
                <p>{t("security.confirmOnPage")}</p>
            </Dialog>
        );
    }
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        if (password === "") return;
        setPassword("");
        question.answer(password);
    };
    return (
        <Dialog
            title={t("security.passwordTitle")}
            closeLabel={t("shell.close")}
            onClose={question.cancel}
            footer={
                <>
                    <Button onClick={question.cancel}>{t("shell.cancel")}</Button>
                    <Button
                        variant="primary"
                        type={isSent ? "button" : "submit"}
                        form={form}
                        onClick={submit}
                        disabled={password === ""}
                    >
                        {t(isSent ? "signin.send" : "security.confirm")}
                    </Button>
                </>
            }
        >
            <form id={form} onSubmit={isSent ? (event) => event.preventDefault() : submit} className="stack">
                <p>{t("security.passwordText")}</p>
                <PasswordField
                    label={t("signin.password")}
                    autoComplete="current-password"
                    autoFocus
                    value={password}
                    onChange={(event) => setPassword(event.target.value)}
                    error={question.wasWrong ? t("security.passwordWrong") : null}
                />
            </form>
        </Dialog>
    );
}

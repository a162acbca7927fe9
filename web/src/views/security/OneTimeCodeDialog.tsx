/** Issues a code with which another person signs in once. */
import { useId, useState, type FormEvent } from "react";
import { issueCode, type IssuedCode } from "../../client/session/signInApi.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import "./signInCode.css";

/** Without `userId`, the dialog asks for a username. */
export function OneTimeCodeDialog({ userId, onClose }: { userId?: string; onClose: () => void }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const [issued, setIssued] = useState<(IssuedCode & { user: string }) | null>(null);
    const action = useAsyncAction();
    const form = useId();
    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const fields = new FormData(event.currentTarget);
        const name = userId ?? String(fields.get("user")).trim().toLowerCase();
        const user = name.startsWith("@") ? name : `@${name}:${sdk.getDomain()}`;
        const reason = String(fields.get("reason"));
        void action.run(async () => setIssued({ ...(await issueCode(sdk, user, reason)), user }));
    };
    const buttons = (
        <>
            <Button onClick={onClose}>{t(issued ? "shell.close" : "shell.cancel")}</Button>
            {!issued && (
                <Button variant="primary" type="submit" form={form} disabled={action.busy}>
                    {t("security.issueCode")}
                </Button>
            )}
        </>
    );
    return (
        <Dialog title={t("security.oneTimeCode")} closeLabel={t("shell.close")} onClose={onClose} footer={buttons}>
            {issued ? (
                <div className="stack" role="status">
                    <p className="sign-in-code">{issued.code}</p>
                    <p>{t("security.codeIssued", { user: issued.user })}</p>
                </div>
            ) : (
                <form id={form} className="form" onSubmit={submit}>
                    <p>{t("security.issueCodeText")}</p>
                    {!userId && <Field label={t("signin.user")} name="user" autoComplete="off" required />}
                    <Field label={t("security.howChecked")} name="reason" maxLength={500} autoComplete="off" />
                    <ErrorLine error={action.error} />
                </form>
            )}
        </Dialog>
    );
}

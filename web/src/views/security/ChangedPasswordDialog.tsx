/** The person has signed in with a password that does not unlock their messages yet, and that others may know. */
import { useState } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { PasswordForm } from "./PasswordForm.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function ChangedPasswordDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const { unlocking } = useClient().keyring;
    const action = useAsyncAction({ toast: true });
    const [choosing, setChoosing] = useState(false);
    const confirm = (): void => void action.run(() => unlocking.confirmPassword(), t("security.passwordUnlocks"));
    const buttons = (
        <>
            <Button disabled={action.busy} onClick={confirm}>
                {t("security.ownPassword")}
            </Button>
            <Button variant="primary" disabled={action.busy} onClick={() => setChoosing(true)}>
                {t("security.choosePassword")}
            </Button>
        </>
    );
    return (
        <Dialog
            title={t("security.changedTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={choosing ? undefined : buttons}
        >
            {choosing ? <PasswordForm onDone={onClose} /> : <p>{t("security.changedText")}</p>}
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

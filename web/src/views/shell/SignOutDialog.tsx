/** Asks before signing out, and warns if messages would be lost with this device. */
import { useEffect, useState } from "react";
import { logged } from "../../model/failureLog.ts";
import { signInUnlocks } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useStore } from "../../design/useStore.ts";
import { app } from "../app.ts";
import { useClient } from "../ClientContext.ts";
import { clearPostponed, securityDialog } from "../security/securityStore.ts";
import { useTranslation } from "../useTranslation.ts";
import { UnsentList, useUnsent } from "./UnsentList.tsx";

export default function SignOutDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const { state, otherDevices, recoveryKeyOpensBackup } = useStore(client.security);
    const locks = useStore(client.keyring.unlocking);
    const [saving, setSaving] = useState<"busy" | "failed" | null>(null);
    // Deletions leave at once, and are only listed if that fails.
    const [isDeleting, setDeleting] = useState(client.outbox.hasOpenDeletions);
    useEffect(() => {
        void client.outbox
            .sendDeletions()
            .catch(logged("SignOutDialog"))
            .then(() => setDeleting(false));
    }, [client]);
    const unsent = useUnsent();
    const hasUnsent = unsent.length > 0 && !isDeleting;
    const losesText = hasUnsent && unsent.some(({ isDeletion }) => !isDeletion);
    const bySignIn = signInUnlocks(locks);
    // This is the last device, and nothing else can decrypt the messages.
    const last =
        (state === "no-recovery" || state === "ready") &&
        locks.known &&
        !bySignIn &&
        !recoveryKeyOpensBackup &&
        otherDevices === 0;
    const signOut = async (): Promise<void> => {
        if (saving === null) {
            setSaving("busy");
            if (!(await client.saveKeys())) return setSaving("failed");
        }
        clearPostponed();
        await app.signOut();
    };
    const text = last ? "security.signOutLast" : bySignIn ? "security.signOutSafe" : "shell.signOutText";
    return (
        <Dialog
            title={t("shell.signOutTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    {!last && !hasUnsent && <Button onClick={onClose}>{t("shell.cancel")}</Button>}
                    <Button
                        variant="outline-critical"
                        className="critical"
                        disabled={saving === "busy" || isDeleting}
                        busy={saving === "busy" || isDeleting}
                        onClick={() => void signOut()}
                    >
                        {t(
                            losesText
                                ? "security.discardUnsent"
                                : saving === "failed" || hasUnsent
                                  ? "security.signOutAnyway"
                                  : "shell.signOut",
                        )}
                    </Button>
                    {hasUnsent && (
                        <Button variant="primary" onClick={onClose}>
                            {t("security.stay")}
                        </Button>
                    )}
                    {last && !hasUnsent && (
                        <Button
                            variant="primary"
                            onClick={() => {
                                onClose();
                                securityDialog.set("key");
                            }}
                        >
                            {t("security.makeKey")}
                        </Button>
                    )}
                </>
            }
        >
            {hasUnsent && <UnsentList />}
            {client.session.isEntry && <p className="notice urgent">{t("security.entrySignOut")}</p>}
            {(last || !hasUnsent) && <p>{t(text)}</p>}
            {saving === "failed" && (
                <p className="notice urgent" role="alert">
                    {t("security.signOutUnsaved")}
                </p>
            )}
        </Dialog>
    );
}

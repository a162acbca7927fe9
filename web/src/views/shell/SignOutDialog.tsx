/** Asks before signing out, and warns if messages would be lost with this device. */
import { useState } from "react";
import { signInUnlocks } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useStore } from "../../design/useStore.ts";
import { app } from "../app.ts";
import { useClient } from "../ClientContext.ts";
import { clearPostponed, securityDialog } from "../security/securityStore.ts";
import { useTranslation } from "../useTranslation.ts";

export default function SignOutDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const { state, otherDevices, recoveryKeyOpensBackup } = useStore(client.security);
    const locks = useStore(client.keyring.unlocking);
    const [saving, setSaving] = useState<"busy" | "failed" | null>(null);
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
                    {!last && <Button onClick={onClose}>{t("shell.cancel")}</Button>}
                    <Button
                        variant="outline-critical"
                        className="critical"
                        disabled={saving === "busy"}
                        busy={saving === "busy"}
                        onClick={() => void signOut()}
                    >
                        {t(saving === "failed" ? "security.signOutAnyway" : "shell.signOut")}
                    </Button>
                    {last && (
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
            <p>{t(text)}</p>
            {saving === "failed" && (
                <p className="notice urgent" role="alert">
                    {t("security.signOutUnsaved")}
                </p>
            )}
        </Dialog>
    );
}

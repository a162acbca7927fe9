/** Guides new users through profile and notifications. Those whose sign-in does not unlock messages also choose a passphrase. */
import { useId, useState } from "react";
import { signInUnlocks } from "../../model/keyStatus.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useClient } from "../ClientContext.ts";
import { NotificationPrompt } from "../notifications/NotificationPrompt.tsx";
import { ProfileForm } from "../people/ProfileForm.tsx";
import { useTranslation } from "../useTranslation.ts";
import { RecoveryKeyDialog } from "./RecoveryKeyDialog.tsx";
import { postponeReminder } from "./securityStore.ts";

export function SetupGuide({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const [step, setStep] = useState(1);
    const { unlocking } = useClient().keyring;
    const [steps] = useState(signInUnlocks(unlocking.getSnapshot()) ? 2 : 3);
    const aside = t("security.step", { step, of: steps });
    const form = useId();
    const next = (): void => setStep(step + 1);
    if (step === steps) return <NotificationPrompt aside={aside} onDone={onClose} />;
    if (step === 2)
        return (
            <RecoveryKeyDialog
                aside={aside}
                onDone={next}
                onLater={() => {
                    postponeReminder();
                    next();
                }}
            />
        );
    return (
        <Dialog
            title={t("security.guideTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            aside={aside}
            footer={
                <>
                    <Button variant="plain" className="first" onClick={next}>
                        {t("security.skip")}
                    </Button>
                    <Button variant="primary" type="submit" form={form}>
                        {t("security.next")}
                    </Button>
                </>
            }
        >
            <p>{t("security.guideText")}</p>
            <ProfileForm form={form} onSaved={next} />
        </Dialog>
    );
}

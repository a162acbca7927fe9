/** Another device asks the recovery officers for this person's keys: was that right? */
import type { OtherRequest } from "../../client/encryption/recovery/ownRequest.ts";
import { recoveryOf } from "../../client/encryption/recovery/recovery.ts";
import { formatDateTime } from "../../model/admin/format.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { router } from "../router.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { recoveryDialog } from "../state/recoveryStore.ts";

/** `onClose`: the person answers later. */
export function OtherRequestDialog({ request, onClose }: { request: OtherRequest; onClose: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const { ownRequest } = recoveryOf(client);
    const device = useStore(client.devices)?.find((one) => one.id === request.deviceId)?.name ?? request.deviceId;
    const action = useAsyncAction();
    const accept = (): void => void action.run(() => ownRequest.answerOther(request, true));
    const reject = async (): Promise<void> => {
        if (await action.run(() => ownRequest.answerOther(request, false)))
            recoveryDialog.set({ kind: "stopped", device, opened: request.opened });
    };
    return (
        <Dialog
            title={t("recovery.otherTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button disabled={action.busy} onClick={accept}>
                        {t("recovery.itWasMe")}
                    </Button>
                    <Button variant="critical" busy={action.busy} disabled={action.busy} onClick={() => void reject()}>
                        {t("recovery.notMe")}
                    </Button>
                </>
            }
        >
            <p>
                {t(request.opened ? "recovery.otherOpened" : "recovery.otherText", {
                    device,
                    time: formatDateTime(request.createdAt, language),
                })}
            </p>
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

/** Somebody else has the password: what to do now. */
export function RequestStoppedDialog({
    device,
    opened,
    onClose,
}: {
    device: string;
    opened: boolean;
    onClose: () => void;
}) {
    const t = useTranslation();
    const openDevices = (): void => {
        onClose();
        router.go({ page: "settings", section: "security" });
    };
    return (
        <Dialog
            title={t("recovery.stoppedTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <Button variant="primary" onClick={openDevices}>
                    {t("recovery.openDevices")}
                </Button>
            }
        >
            <p>{t("recovery.stoppedText", { device })}</p>
            {opened && <p>{t("recovery.stoppedLate")}</p>}
        </Dialog>
    );
}

/** A way to one's earlier messages without another device and without a recovery key. */
import { LifeBuoy } from "lucide-react";
import { recoveryOf } from "../../client/encryption/recovery/recovery.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { recoveryDialog } from "../state/recoveryStore.ts";

/** Shows nothing if no officers can help. `onOpen` closes the dialog around the button. */
export function AskOfficersButton({ onOpen }: { onOpen: () => void }) {
    const t = useTranslation();
    const { officers, request } = useStore(recoveryOf(useClient()).ownRequest);
    if (officers.length === 0 && !request) return null;
    return (
        <Button
            onClick={() => {
                onOpen();
                recoveryDialog.set({ kind: "request" });
            }}
        >
            <LifeBuoy className="i l" aria-hidden="true" />
            <span>
                {t("recovery.withOfficers")}
                <span className="sub">{t("recovery.withOfficersText")}</span>
            </span>
        </Button>
    );
}

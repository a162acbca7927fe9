/** Replaces the keys of a person whose password cannot be changed here. */
import type { ReactNode } from "react";
import { renewKeys } from "../../client/keyring/passwords.ts";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { securityDialog } from "./securityStore.ts";

export function RenewButton({ onDone }: { onDone: () => void }): ReactNode {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction({ toast: true });
    const renew = async (): Promise<void> => {
        if (!(await action.run(() => renewKeys(client), t("settings.keysRenewed")))) return;
        onDone();
        securityDialog.set("key");
    };
    return (
        <div>
            <ErrorLine error={action.error} />
            <Button variant="primary" busy={action.busy} disabled={action.busy} onClick={() => void renew()}>
                {t("settings.renewKeys")}
            </Button>
        </div>
    );
}

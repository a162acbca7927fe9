/** Lets an administrator accept a gap knowingly, or reopen it. */
import { useState } from "react";
import { acceptGap, type Finding } from "../../../client/admin/operation.ts";
import { Button } from "../../../design/Button.tsx";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";

export function AcceptGap({
    finding: { id, accepted },
    title,
    onDone,
}: {
    finding: Finding;
    title: string;
    onDone: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const [isOpen, setOpen] = useState(false);
    const label = t(accepted ? "adminReadiness.reopen" : "adminReadiness.accept");
    return (
        <>
            <Button variant="plain" size="small" onClick={() => setOpen(true)}>
                {label}
            </Button>
            {isOpen && (
                <ActionDialog
                    title={title}
                    effect={t(accepted ? "adminReadiness.reopenEffect" : "adminReadiness.acceptEffect")}
                    confirmLabel={label}
                    doneMessage={t("adminReadiness.saved")}
                    run={(reason) => acceptGap(client, { id, accepted: !accepted, reason })}
                    onDone={onDone}
                    onClose={() => setOpen(false)}
                />
            )}
        </>
    );
}

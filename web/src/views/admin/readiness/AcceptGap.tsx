/** Lets an administrator accept a gap knowingly, or reopen it. */
import { acceptGap, type Finding } from "../../../client/admin/operation.ts";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";

interface Props {
    finding: Finding;
    title: string;
    onDone: () => void;
    onClose: () => void;
}

export function AcceptGap({ finding: { id, accepted }, title, onDone, onClose }: Props) {
    const t = useTranslation();
    const client = useClient();

    return (
        <ActionDialog
            title={title}
            effect={t(accepted ? "adminReadiness.reopenEffect" : "adminReadiness.acceptEffect")}
            confirmLabel={t(accepted ? "adminReadiness.reopen" : "adminReadiness.accept")}
            doneMessage={t("adminReadiness.saved")}
            run={(reason) => acceptGap(client, { id, accepted: !accepted, reason })}
            onDone={onDone}
            onClose={onClose}
        />
    );
}

/** Starts backups with the defaults, once the recovery sheet has been saved or printed. */
import { useState } from "react";
import { createPortal } from "react-dom";
import {
    causeOfRefusal,
    createRecoverySheet,
    startBackups,
    type RecoverySheet,
} from "../../../client/admin/backups.ts";
import { toFailure } from "../../../client/failures.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { useClient } from "../../ClientContext.ts";
import { errorMessage } from "../../errorMessage.ts";
import { useTranslation } from "../../useTranslation.ts";
import { saveFile } from "../import/saveFile.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import "./recoverySheet.css";

export function StartBackups({ isPrimary = true, onDone }: { isPrimary?: boolean; onDone: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const [sheet, setSheet] = useState<RecoverySheet | null>(null);
    const [refusal, setRefusal] = useState<string | null>(null);
    const prepare = (): void => {
        createRecoverySheet(client).then(setSheet, (error: unknown) =>
            setRefusal(causeOfRefusal(error) ?? t(errorMessage(toFailure(error).kind))),
        );
    };
    return (
        <>
            <Button variant={isPrimary ? "primary" : "default"} size="small" onClick={prepare}>
                {t("adminReadiness.startBackups")}
            </Button>
            {sheet && <SheetDialog sheet={sheet} onDone={onDone} onClose={() => setSheet(null)} />}
            {refusal && (
                <Dialog
                    title={t("adminReadiness.startBackups")}
                    closeLabel={t("shell.close")}
                    onClose={() => setRefusal(null)}
                >
                    <p role="alert">{refusal}</p>
                </Dialog>
            )}
        </>
    );
}

function SheetDialog({ sheet, onDone, onClose }: { sheet: RecoverySheet; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const [isStored, setStored] = useState(false);
    const save = (): void => {
        saveFile("alphorn-recovery.txt", sheet.text, "text/plain");
        setStored(true);
    };
    const print = (): void => {
        window.print();
        setStored(true);
    };
    return (
        <ActionDialog
            title={t("adminReadiness.startBackups")}
            effect={t("adminReadiness.sheetEffect", { target: sheet.target })}
            confirmLabel={t("adminReadiness.startBackups")}
            doneMessage={t("adminReadiness.backupsStarted")}
            asksReason={false}
            disabled={!isStored}
            run={() => startBackups(client, sheet)}
            onDone={onDone}
            onClose={onClose}
        >
            {sheet.same_disk && <p className="notice urgent">{t("adminReadiness.sameDisk")}</p>}
            <div className="row sheet-actions">
                <Button onClick={save}>{t("adminReadiness.saveSheet")}</Button>
                <Button onClick={print}>{t("adminReadiness.printSheet")}</Button>
            </div>
            {createPortal(
                <div className="recovery-sheet">
                    <h1>{t("adminReadiness.sheet")}</h1>
                    <p>{t("adminReadiness.sheetText")}</p>
                    <pre className="mono">{sheet.text}</pre>
                </div>,
                document.body,
            )}
        </ActionDialog>
    );
}

/** Explains the archive's account or the supervisor, which nobody can write to, verify or remove. */
import type { Schemas } from "../../client/compliance/status.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { useTranslation } from "../useTranslation.ts";

interface Props {
    archive: Schemas["ArchiveSummary"];
    userId: string;
    onClose: () => void;
}

export default function ArchiveCard({ archive, userId, onClose }: Props) {
    const t = useTranslation();
    const reads = userId === archive.supervisor_id;
    return (
        <Dialog
            title={t(reads ? "classes.supervised" : "records.archive")}
            closeLabel={t("shell.close")}
            onClose={onClose}
        >
            <p>{t(reads ? "review.account" : "records.archiveAccount", { officers: archive.officers_needed })}</p>
            <p className="sm dim mono">{userId}</p>
        </Dialog>
    );
}

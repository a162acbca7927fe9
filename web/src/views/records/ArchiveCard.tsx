/** Explains the archive's account, which nobody can write to, verify or remove. */
import type { Schemas } from "../../client/compliance/status.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { useTranslation } from "../useTranslation.ts";

export default function ArchiveCard({ archive, onClose }: { archive: Schemas["ArchiveSummary"]; onClose: () => void }) {
    const t = useTranslation();
    return (
        <Dialog title={t("records.archive")} closeLabel={t("shell.close")} onClose={onClose}>
            <p>{t("records.archiveAccount", { officers: archive.officers_needed })}</p>
            <p className="sm dim mono">{archive.user_id}</p>
        </Dialog>
    );
}

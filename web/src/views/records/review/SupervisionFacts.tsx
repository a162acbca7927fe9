/** What the archiver has read in supervised rooms, and whether it still reads. */
import type { ArchiveSchemas } from "../../../client/archive/api.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

export function SupervisionFacts({ status }: { status: ArchiveSchemas["SupervisionStatus"] }) {
    const t = useTranslation();
    const percent = new Intl.NumberFormat(useLanguage(), { style: "percent", maximumFractionDigits: 4 });
    const { words, sample_per_million, open, messages, unreadable, left_out } = status;
    return (
        <>
            {status.is_archiver_silent && <p className="al-note urgent al-narrow">{t("review.silent")}</p>}
            {status.is_queue_full && <p className="al-note urgent al-narrow">{t("review.full")}</p>}
            <p className="sm muted al-narrow">
                {t("review.figures", { open, messages, unreadable, left_out })}{" "}
                {t("review.rules", { words, sample: percent.format(sample_per_million / 1_000_000) })}
            </p>
        </>
    );
}

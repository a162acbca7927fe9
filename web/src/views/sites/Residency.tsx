/** The labels that a site needs to hold a room. */
import { MapPin } from "lucide-react";
import { formatLabels } from "../../model/sites.ts";
import { useTranslation } from "../useTranslation.ts";

/** `short` shows only the labels, for the header. */
export function Residency({ labels, short = false }: { labels: readonly string[]; short?: boolean }) {
    const t = useTranslation();
    const text = t("sites.residency", { count: labels.length, labels: `\u2068${formatLabels(labels)}\u2069` });
    return (
        <span className="residency" title={short ? text : undefined}>
            <MapPin className="i s" aria-hidden="true" />{" "}
            {short && <bdi aria-hidden="true">{formatLabels(labels)}</bdi>}
            <span className={short ? "sr" : undefined}>{text}</span>
        </span>
    );
}

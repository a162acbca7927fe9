/** The priority of a message as a symbol and a word. */
import { OctagonAlert, TriangleAlert } from "lucide-react";
import type { Urgency } from "../../model/compose.ts";
import { useTranslation } from "../useTranslation.ts";

export function UrgencyMark({ urgency }: { urgency: Urgency }) {
    const t = useTranslation();
    const Icon = urgency === "critical" ? OctagonAlert : TriangleAlert;
    return (
        <b className={`row ${urgency} ct`}>
            <Icon className="i s" aria-hidden="true" />
            {t(urgency === "critical" ? "timeline.critical" : "timeline.urgent")}
        </b>
    );
}

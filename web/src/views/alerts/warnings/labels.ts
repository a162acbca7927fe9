/** The names of the severities and states of warnings. */
import type { Schemas } from "../../../client/alerts/api.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";

export const CAP_SEVERITY_LABELS: Record<Schemas["CapSeverity"], TranslationKey> = {
    extreme: "incidents.extreme",
    severe: "incidents.severe",
    moderate: "incidents.moderate",
    minor: "incidents.minor",
    unknown: "incidents.unknown",
};

export const STATE_LABELS: Record<Schemas["WarningState"], TranslationKey> = {
    waiting: "incidents.waiting",
    released: "incidents.released",
    dismissed: "incidents.dismissed",
    replaced: "incidents.replaced",
    cancelled: "incidents.cancelled",
    cancellation: "incidents.cancellation",
    expired: "incidents.expired",
    ignored: "incidents.dismissed",
};

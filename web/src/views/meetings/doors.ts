/** Why somebody cannot ask to join. */
import type { Schemas } from "../../client/calls/meetingsApi.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";

export const CLOSED_DOORS: Record<Exclude<Schemas["Door"], "open">, TranslationKey> = {
    no_guests: "meetings.doorNoGuests",
    full: "meetings.doorFull",
    locked: "meetings.doorLocked",
    over: "meetings.doorOver",
};

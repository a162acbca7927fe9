/** When a meeting takes place next, in the time zone of this device. */
import type { Meeting } from "../../client/calls/meetingsApi.ts";
import { serverNow } from "../../client/serverTime.ts";
import { clockTime, longDate, sameDay } from "../../model/time.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

export function MeetingTime({ next }: { next: NonNullable<Meeting["next"]> }) {
    const t = useTranslation();
    const language = useLanguage();
    const day = sameDay(next.start, serverNow()) ? t("meetings.today") : longDate(next.start, serverNow(), language);
    return `${day}, ${clockTime(next.start, language)}–${clockTime(next.end, language)}`;
}

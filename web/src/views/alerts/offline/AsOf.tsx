/** The age of stored data. */
import { DAY_MS, dateAndTime, localeOf } from "../../../model/time.ts";
import { useNow } from "../../rooms/useNow.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const UNITS_MS = [
    ["day", DAY_MS],
    ["hour", 3_600_000],
    ["minute", 60_000],
] as const;

export function AsOf({ time, withAge = true }: { time: number; withAge?: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const ageMs = useNow() - time;

    const text = t("folder.asOf", { time: dateAndTime(time, language) });
    const largest = UNITS_MS.find(([, unitMs]) => ageMs >= unitMs);
    if (!withAge || !largest) return text;

    const [unit, unitMs] = largest;
    return `${text} (${new Intl.RelativeTimeFormat(localeOf(language)).format(-Math.floor(ageMs / unitMs), unit)})`;
}

export function StaleNote({ time }: { time: number }) {
    const t = useTranslation();

    return (
        <p className="al-note offline al-narrow sm">
            <b>
                <AsOf time={time} />.
            </b>{" "}
            {t("folder.stale")}
        </p>
    );
}

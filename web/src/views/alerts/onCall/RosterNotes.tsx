/** How far the imported shifts of a rota reach, and whether its subscription works. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { dateAndTime } from "../../../model/time.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

export function RosterNotes({ roster: { until, is_running_out, error } }: { roster: Schemas["RosterStatus"] }) {
    const t = useTranslation();
    const time = dateAndTime(until ?? Date.now(), useLanguage());
    return (
        <>
            <p className={is_running_out ? "al-note urgent" : "sm muted"}>
                {t(is_running_out ? "rosters.runningOut" : "rosters.until", { time })}
            </p>
            {error && <p className="al-note critical">{t("rosters.fails", { reason: error })}</p>}
        </>
    );
}

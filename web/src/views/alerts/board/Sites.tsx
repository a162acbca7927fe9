/** The other sites in the audience of an alert, and whether the board is up to date for each. */
import type { Board } from "../../../client/alerts/api.ts";
import { Name } from "../../../design/Name.tsx";
import { clockTime } from "../../../model/time.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { AsOf } from "../offline/AsOf.tsx";
import { SITE_PROBLEM_LABELS } from "../../parts/alertLabels.ts";

export function Sites({ sites }: { sites: Board["sites"] }) {
    const t = useTranslation();
    const language = useLanguage();
    return sites.map(
        ({ server, name, problem, detail, since, has_alert, is_current, recipients, alerted_from_here, copied_at }) => (
            <div
                key={server}
                role="status"
                className={`al-note ${problem ? "critical" : is_current ? "ok" : "offline"}`}
            >
                <Name of={name} className="b" /> ·{" "}
                {problem && since
                    ? `${t(SITE_PROBLEM_LABELS[problem])} · ${clockTime(since, language)}`
                    : t(is_current ? "alerts.siteCurrent" : "alerts.siteWaiting", { count: recipients })}
                {!!alerted_from_here && (
                    <p className="sm">
                        {t("alerts.siteAlertedFromHere", { count: alerted_from_here })}{" "}
                        {copied_at && <AsOf time={copied_at} />}
                    </p>
                )}
                {problem === "unreachable" && (has_alert || !alerted_from_here || !copied_at) && (
                    <p className="sm">{t(has_alert ? "alerts.siteContinues" : "alerts.siteLacksAlert")}</p>
                )}
                {problem === "refused" && (
                    <p className="sm" lang="en">
                        {detail}
                    </p>
                )}
            </div>
        ),
    );
}

/** An alert in a list, with a link to its board. */
import type { Summary } from "../../client/alerts/api.ts";
import { listTime } from "../../model/time.ts";
import { Link } from "../Link.tsx";
import { useNow } from "../rooms/useNow.ts";
import { useTranslation, useLanguage } from "../useTranslation.ts";
import { SeverityIcon, AlertTitle } from "./AlertCard.tsx";
import { ENDING_LABELS } from "../parts/alertLabels.ts";

export function AlertLink({ alert, current }: { alert: Summary; current?: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <Link
            to={{ page: "alerts", section: "board", item: alert.id }}
            className="card al-tile"
            aria-current={current ? "page" : undefined}
        >
            <SeverityIcon of={alert} />
            <span className="grow">
                <b>
                    <AlertTitle of={alert} />
                </b>
                <span className="sm muted">
                    {listTime(alert.raised_at, useNow(), language)} ·{" "}
                    {t(alert.closure ? ENDING_LABELS[alert.closure.ending] : "alerts.open")}
                </span>
            </span>
        </Link>
    );
}

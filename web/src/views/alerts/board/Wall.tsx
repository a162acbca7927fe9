/** The wall display: large figures without names. Without an id, it follows the most serious open alert. */
import { X } from "lucide-react";
import { useEffect } from "react";
import type { Board, Summary, AlertsApi } from "../../../client/alerts/api.ts";
import { SEVERITIES } from "../../../client/alerts/plans.ts";
import { EmptyState } from "../../../design/Empty.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { toneOf, AlertTitle, AlertHead } from "../AlertCard.tsx";
import { Freshness, Figures, Departments, Curve, Notices } from "./Figures.tsx";
import { Sites } from "./Sites.tsx";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { logged } from "../../../model/failureLog.ts";

const REFRESH_MS = 1_000;
const DEPARTMENTS_MAX = 6;

const rank = ({ severity, drill }: Summary): number => (drill ? -1 : SEVERITIES.indexOf(severity));

async function loadWall(api: AlertsApi, id?: string): Promise<{ board: Board | null; others: Summary[] }> {
    const open = (await api.list(false)).alerts.sort((one, other) => rank(other) - rank(one));
    const shown = id ?? open[0]?.id;
    return { board: shown ? await api.board(shown) : null, others: open.filter((alert) => alert.id !== shown) };
}

export function Wall({ id }: { id?: string }) {
    const t = useTranslation();
    const { value, at, error } = useServerData(alertsApiOf, ["wall", id], (api) => loadWall(api, id), REFRESH_MS);
    useEffect(() => {
        const lock = navigator.wakeLock?.request().catch(logged("Wall", null));
        return () => void lock?.then((held) => held?.release());
    }, []);
    const board = value?.board;
    return (
        <div className="al-wall" data-theme="dark">
            <div className="row wrap">
                {value ? <Freshness at={at} /> : <ErrorLine error={error} />}
                {value?.others.map((alert) => (
                    <span key={alert.id} className={`tag solid ${toneOf(alert)}`}>
                        <AlertTitle of={alert} />
                    </span>
                ))}
                <Link
                    to={{ page: "alerts", section: id && "board", item: id }}
                    className="ib end"
                    aria-label={t("shell.close")}
                >
                    <X className="i l" aria-hidden="true" />
                </Link>
            </div>
            {value && !board && <EmptyState title={t("alerts.noneOpen")} />}
            {board && (
                <>
                    <AlertHead
                        of={{
                            ...board.alert,
                            updates: board.alert.updates.slice(-1).map((last) => ({ ...last, by: null })),
                        }}
                    />
                    <Sites sites={board.sites.filter(({ problem }) => problem)} />
                    <Notices board={board} />
                    <Figures board={board} at={at} />
                    <div className="al-columns">
                        <Curve board={board} />
                        <Departments departments={board.departments.slice(0, DEPARTMENTS_MAX)} />
                    </div>
                </>
            )}
        </div>
    );
}

/** A week of a rota. The top row is the answer, who is on duty; the layers are below it. */
import { ChevronLeft, ChevronRight } from "lucide-react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { addDays, shiftFormat, wallDay, type Period, type Schedule } from "../../../client/alerts/rotas.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { cleanName, localpart } from "../../../model/names.ts";
import { useClient } from "../../ClientContext.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { DAY_MS, localeOf } from "../../../model/time.ts";

/** The server cuts shifts that reach this far beyond the week. */
const MARGIN_MS = 35 * DAY_MS;

export function namesOf({ names }: Schedule, people: readonly string[]): string {
    const hasNamesake = (user: string): boolean =>
        Object.values(names).filter((name) => name === names[user]).length > 1;
    return (
        people
            .map((user) => cleanName(names[user] ?? user, "—") + (hasNamesake(user) ? ` (${localpart(user)})` : ""))
            .join(", ") || "—"
    );
}

interface Props {
    schedule: Schedule;
    /** Shows the week from another day; an empty text stands for today. */
    onMove: (day: string) => void;
    onOverride?: (period: Period) => void;
}

export function Week({ schedule, onMove, onOverride }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const { days, shifts, rota, now } = schedule;
    const week = { start: days[0]!.start, end: days.at(-1)!.end };
    const format = shiftFormat(language, rota.zone);
    const dates = new Intl.DateTimeFormat(localeOf(language), { timeZone: rota.zone, dateStyle: "medium" });
    const move = (count: number) => onMove(addDays(wallDay(week.start, rota.zone), count));
    return (
        <div className="card al-box">
            <div className="row wrap">
                <h2 className="grow">{dates.formatRange(week.start, week.end - 1)}</h2>
                <div className="row">
                    <IconButton label={t("onCall.previous")} onClick={() => move(-7)}>
                        <ChevronLeft className="i" aria-hidden="true" />
                    </IconButton>
                    <Button size="small" onClick={() => onMove("")}>
                        {t("onCall.today")}
                    </Button>
                    <IconButton label={t("onCall.next")} onClick={() => move(7)}>
                        <ChevronRight className="i" aria-hidden="true" />
                    </IconButton>
                </div>
            </div>
            {days.filter(hasClockChange).map(({ start }) => (
                <p key={start} className="al-note info">
                    {t("onCall.clockChange", { day: dates.format(start) })}
                </p>
            ))}
            <Chart schedule={schedule} week={week} />
            <ul className="oc-list" aria-label={t("onCall.onDuty")}>
                {shifts.map(({ period, people, gap }) => (
                    <li key={period.start}>
                        <span className="sm muted">
                            {period.start <= week.start - MARGIN_MS ? "…" : format.format(period.start)} –{" "}
                            {period.end >= week.end + MARGIN_MS ? "…" : format.format(period.end)}
                        </span>
                        <span className="row wrap">
                            <b>{namesOf(schedule, people)}</b>
                            {gap && <span className="tag urgent">{t("onCall.fallback")}</span>}
                            {period.start <= now && now < period.end && (
                                <span className="tag ok">{t("onCall.now")}</span>
                            )}
                        </span>
                        {onOverride && period.end > now && (
                            <Button size="small" variant="plain" onClick={() => onOverride(period)}>
                                {t("onCall.replace")}
                            </Button>
                        )}
                    </li>
                ))}
            </ul>
        </div>
    );
}

const hasClockChange = (day: Period): boolean => day.end - day.start !== DAY_MS;

/** Screen readers and phones use the list, which has the same shifts as the top row. */
function Chart({ schedule, week }: { schedule: Schedule; week: Period }) {
    const t = useTranslation();
    const language = useLanguage();
    const me = useClient().session.userId;
    const { days, rota, now } = schedule;
    const format = shiftFormat(language, rota.zone);
    const dayFormat = new Intl.DateTimeFormat(localeOf(language), {
        timeZone: rota.zone,
        weekday: "short",
        day: "numeric",
    });
    const share = (ms: number) => `${(100 * ms) / (week.end - week.start)}%`;
    const place = ({ start, end }: Period) => ({
        left: share(Math.max(0, start - week.start)),
        right: share(Math.max(0, week.end - end)),
    });
    const row = (name: string, shifts: Schemas["Shift"][], index: number) => (
        <div key={index} className={index < 0 ? "oc-final" : "oc-layer"}>
            <Name of={name} className="ell" />
            <div>
                {shifts.map(({ period, people, gap }) => (
                    <span
                        key={period.start}
                        style={place(period)}
                        data-gap={gap}
                        data-own={people.includes(me)}
                        title={`${namesOf(schedule, people)}\n${format.formatRange(period.start, period.end)}`}
                    >
                        {namesOf(schedule, people)}
                    </span>
                ))}
                {week.start <= now && now < week.end && <i style={place({ start: now, end: now })} />}
            </div>
        </div>
    );
    return (
        <div className="oc-chart" aria-hidden="true">
            <div className="oc-days">
                <div>
                    {days.map((day) => (
                        <span key={day.start} style={place(day)} data-change={hasClockChange(day)}>
                            {dayFormat.format(day.start)}
                        </span>
                    ))}
                </div>
            </div>
            {row(t("onCall.onDuty"), schedule.shifts, -1)}
            {rota.layers.map((layer, index) => row(layer.name, schedule.layers[index] ?? [], index))}
        </div>
    );
}

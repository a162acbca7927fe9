/** Five weeks of rehearsals. Each result has an icon and a text in addition to its colour. */
import { Check, Minus, X } from "lucide-react";
import type { Rehearsal } from "../../../client/admin/backups.ts";
import { formatDate } from "../../../model/admin/format.ts";
import { rehearsalWeeks, type CalendarDay } from "../../../model/admin/rehearsalCalendar.ts";
import { localeOf } from "../../../model/time.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

const RESULTS = {
    passed: { icon: Check, words: "adminContinuity.passed" },
    failed: { icon: X, words: "adminContinuity.failed" },
    missing: { icon: Minus, words: "adminContinuity.missing" },
} as const;

export function RehearsalCalendar({ rehearsals, sinceMs }: { rehearsals: Rehearsal[]; sinceMs: number }) {
    const t = useTranslation();
    const weekday = new Intl.DateTimeFormat(localeOf(useLanguage()), { weekday: "short" });
    const weeks = rehearsalWeeks(rehearsals, sinceMs, Date.now());
    return (
        <section className="card backup-card">
            <h2>{t("adminContinuity.rehearsals")}</h2>
            <table className="backup-calendar sm" aria-label={t("adminContinuity.calendar")}>
                <thead>
                    <tr>
                        {weeks[0]?.map(({ atMs }) => (
                            <th key={atMs} scope="col" className="muted">
                                {weekday.format(atMs)}
                            </th>
                        ))}
                    </tr>
                </thead>
                <tbody>
                    {weeks.map((week) => (
                        <tr key={week[0]?.atMs}>
                            {week.map((day) => (
                                <Day key={day.atMs} day={day} />
                            ))}
                        </tr>
                    ))}
                </tbody>
            </table>
        </section>
    );
}

function Day({ day: { atMs, result } }: { day: CalendarDay }) {
    const t = useTranslation();
    const language = useLanguage();
    const mark = result === "outside" || result === "pending" ? null : RESULTS[result];
    const label = mark ? `${formatDate(atMs, language)}: ${t(mark.words)}` : undefined;
    return (
        <td data-result={result} title={label}>
            <span>
                {new Date(atMs).getDate()}
                {mark && <mark.icon className="i s" role="img" aria-label={label} />}
            </span>
        </td>
    );
}

/** The calendar of rehearsals. A day is green only if it has a result, and that of its last rehearsal counts. */

/** `outside`: in the future, or before backups began. */
export type DayResult = "passed" | "failed" | "missing" | "pending" | "outside";

export interface CalendarDay {
    /** The start of the day, in local time. */
    atMs: number;
    result: DayResult;
}

interface Outcome {
    finished_at_ms: number;
    problem?: string | null;
}

const WEEKS = 5;

/** Weeks from Monday to Sunday, of which the last contains today. `rehearsals` start with the newest. */
export function rehearsalWeeks(rehearsals: readonly Outcome[], sinceMs: number, nowMs: number): CalendarDay[][] {
    const now = new Date(nowMs);
    const first = now.getDate() - ((now.getDay() + 6) % 7) - (WEEKS - 1) * 7;
    const startOf = (index: number): number => new Date(now.getFullYear(), now.getMonth(), first + index).getTime();
    const resultOf = (start: number, end: number): DayResult => {
        const last = rehearsals.find(({ finished_at_ms: at }) => at >= start && at < end);
        if (last) return last.problem ? "failed" : "passed";
        if (start > nowMs) return "outside";
        if (end > nowMs) return "pending";
        return start <= sinceMs ? "outside" : "missing";
    };
    return Array.from({ length: WEEKS }, (_, week) =>
        Array.from({ length: 7 }, (_, day) => {
            const atMs = startOf(week * 7 + day);
            return { atMs, result: resultOf(atMs, startOf(week * 7 + day + 1)) };
        }),
    );
}

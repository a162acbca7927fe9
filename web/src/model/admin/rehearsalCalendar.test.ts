import { expect, test } from "vitest";
import { rehearsalWeeks } from "./rehearsalCalendar.ts";

test("only days whose last rehearsal passed are green", () => {
    // 11 January 2027 is a Monday.
    const at = (day: number, hour: number): number => new Date(2027, 0, day, hour).getTime();
    const rehearsals = [
        { finished_at_ms: at(14, 9), problem: "damaged" },
        { finished_at_ms: at(14, 3) },
        { finished_at_ms: at(12, 3) },
    ];
    const week = rehearsalWeeks(rehearsals, at(11, 15), at(15, 1)).at(-1) ?? [];
    expect(week.map((day) => day.result).join(" ")).toBe("outside passed missing failed pending outside outside");
});

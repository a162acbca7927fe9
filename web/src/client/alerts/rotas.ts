/** Times of rotas. They are shown in the zone of the rota, and only the server converts them to instants. */
import { DAY_MS, localeOf } from "../../model/time.ts";
import type { Schemas } from "./api.ts";

export type Layer = Schemas["Layer"];
export type Period = Schemas["Period"];
export type Rota = Schemas["Rota"];
export type Schedule = Schemas["Schedule"];

export const WEEKDAYS = [1, 2, 3, 4, 5, 6, 7];

/** `2027-01-04T08:00`: what clocks in a zone show at an instant. */
export function wallTime(instant: number, timeZone: string): string {
    const digits = { month: "2-digit", day: "2-digit", hour: "2-digit", minute: "2-digit" } as const;
    const format = new Intl.DateTimeFormat("en", { timeZone, year: "numeric", hourCycle: "h23", ...digits });
    const part = Object.fromEntries(format.formatToParts(instant).map(({ type, value }) => [type, value]));
    return `${part.year}-${part.month}-${part.day}T${part.hour}:${part.minute}`;
}

export const wallDay = (instant: number, zone: string): string => wallTime(instant, zone).slice(0, 10);

export const addDays = (day: string, days: number): string => wallDay(Date.parse(day) + days * DAY_MS, "UTC");

export function shiftFormat(language: string, timeZone?: string): Intl.DateTimeFormat {
    const time = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
    return new Intl.DateTimeFormat(localeOf(language), {
        timeZone,
        weekday: "short",
        day: "numeric",
        month: "short",
        ...time,
    });
}

/** The periods in which a person is on duty without a break, and which have not ended. */
export function periodsOf({ shifts, now }: Schedule, user: string): Period[] {
    const periods: Period[] = [];
    for (const { period } of shifts.filter((shift) => shift.people.includes(user))) {
        const last = periods.at(-1);
        if (last?.end === period.start) last.end = period.end;
        else periods.push({ ...period });
    }
    return periods.filter((period) => period.end > now);
}

export const membersOf = ({ rota, roster, shifts }: Schedule): string[] => [
    ...new Set([
        ...rota.layers.flatMap((layer) => layer.people),
        ...(roster ? shifts.flatMap((shift) => shift.people) : []),
        rota.fallback,
    ]),
];

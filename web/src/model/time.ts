/** Formats times. The current time is passed in. */

export const DAY_MS = 24 * 3600 * 1000;

function startOfDay(atMs: number): number {
    const date = new Date(atMs);
    return new Date(date.getFullYear(), date.getMonth(), date.getDate()).getTime();
}

export function sameDay(a: number, b: number): boolean {
    return startOfDay(a) === startOfDay(b);
}

/** The locale for dates and numbers in a language of the client. */
export const localeOf = (language: string): string => (language === "en" ? "en-GB" : `${language}-CH`);

const formats = new Map<string, Intl.DateTimeFormat>();

function format(language: string, name: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
    const key = `${language}/${name}`;
    let found = formats.get(key);
    if (!found) {
        found = new Intl.DateTimeFormat(localeOf(language), options);
        formats.set(key, found);
    }
    return found;
}

/** For example "14:02". */
export function clockTime(atMs: number, language: string): string {
    return format(language, "clock", { hour: "2-digit", minute: "2-digit", hourCycle: "h23" }).format(atMs);
}

/** "14:02" today, the weekday within the last week, otherwise the date. */
export function listTime(atMs: number, nowMs: number, language: string): string {
    if (sameDay(atMs, nowMs)) return clockTime(atMs, language);
    const days = Math.round((startOfDay(nowMs) - startOfDay(atMs)) / DAY_MS);
    if (days > 0 && days < 7) return format(language, "weekday", { weekday: "short" }).format(atMs);
    const sameYear = new Date(atMs).getFullYear() === new Date(nowMs).getFullYear();
    return sameYear
        ? format(language, "date", { day: "2-digit", month: "2-digit" }).format(atMs)
        : format(language, "year", { day: "2-digit", month: "2-digit", year: "2-digit" }).format(atMs);
}

/** For example "12 November". */
export function shortDate(atMs: number, language: string): string {
    return format(language, "short", { day: "numeric", month: "long" }).format(atMs);
}

/** A time in the future: "14:02" today, "Fri 08:00" within a week, otherwise "12/11, 08:00". */
export function upcomingTime(atMs: number, nowMs: number, language: string): string {
    const clock = clockTime(atMs, language);
    const days = Math.round((startOfDay(atMs) - startOfDay(nowMs)) / DAY_MS);
    if (days <= 0) return clock;
    if (days < 7) return `${format(language, "weekday", { weekday: "short" }).format(atMs)} ${clock}`;
    return `${format(language, "date", { day: "2-digit", month: "2-digit" }).format(atMs)}, ${clock}`;
}

/** For example "Thursday 12 November", with the year if it is another one. */
export function longDate(atMs: number, nowMs: number, language: string): string {
    const sameYear = new Date(atMs).getFullYear() === new Date(nowMs).getFullYear();
    const options: Intl.DateTimeFormatOptions = { weekday: "long", day: "numeric", month: "long" };
    const written = sameYear
        ? format(language, "long", options).format(atMs)
        : format(language, "longyear", { ...options, year: "numeric" }).format(atMs);
    // Capitalised, also in languages that write weekdays in lower case.
    return written.charAt(0).toLocaleUpperCase(language) + written.slice(1);
}

/** Date and time, for tooltips. */
export function exactTime(atMs: number, language: string): string {
    return format(language, "exact", { dateStyle: "full", timeStyle: "medium" }).format(atMs);
}

/** For example "12 Nov 2026, 14:02:10", for records. */
export function dateAndTime(atMs: number, language: string): string {
    return format(language, "record", { dateStyle: "medium", timeStyle: "medium" }).format(atMs);
}

/** The value of a `datetime-local` field, in the time zone of this device. */
export function toLocalInput(atMs: number): string {
    const date = new Date(atMs);
    return new Date(atMs - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** The time in a `datetime-local` field; 0 if it is empty. */
export function fromLocalInput(value: string): number {
    const at = value === "" ? Number.NaN : new Date(value).getTime();
    return Number.isFinite(at) ? at : 0;
}

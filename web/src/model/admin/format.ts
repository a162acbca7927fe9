/** Formats numbers, dates and hashes. */

const locale = (language: string): string => (language === "en" ? "en-GB" : `${language}-CH`);

export function formatCount(number: number, language: string): string {
    return new Intl.NumberFormat(locale(language), { maximumFractionDigits: 0 }).format(number);
}

const UNITS = ["B", "kB", "MB", "GB", "TB"];

/** For example "41.2 MB": at most three digits, with a non-breaking space. */
export function formatBytes(number: number, language: string): string {
    let unit = 0;
    let value = number;
    while (value >= 999.5 && unit < UNITS.length - 1) {
        value /= 1000;
        unit += 1;
    }
    const digits = unit === 0 || value >= 100 ? 0 : value >= 10 ? 1 : 2;
    return `${new Intl.NumberFormat(locale(language), { maximumFractionDigits: digits }).format(value)}\u00a0${language === "fr" ? UNITS[unit]!.replace("B", "o") : UNITS[unit]}`;
}

/** For example "99.95%". It is rounded down, so that a missed objective never looks met. */
export function formatShare(share: number, language: string, digits = 3): string {
    const steps = 10 ** (digits + 2);
    const format = new Intl.NumberFormat(locale(language), { style: "percent", maximumFractionDigits: digits });
    return format.format(Math.floor(share * steps + 1e-6) / steps);
}

const TIME_UNITS = { day: 86_400, hour: 3600, minute: 60 };

/** For example "3 days", in the largest unit of which there are at least two. */
export function formatSeconds(seconds: number, language: string): string {
    const [unit, size] = Object.entries(TIME_UNITS).find(([, size]) => seconds >= 2 * size) ?? ["second", 1];
    const format = new Intl.NumberFormat(locale(language), { style: "unit", unit, unitDisplay: "long" });
    return format.format(Math.floor(seconds / size));
}

/** For example "23 Nov 2026, 14:02". */
export function formatDateTime(atMs: number, language: string, seconds = false): string {
    const clock = seconds
        ? { hour: "2-digit", minute: "2-digit", second: "2-digit" }
        : { hour: "2-digit", minute: "2-digit" };
    return new Intl.DateTimeFormat(locale(language), {
        day: "numeric",
        month: "short",
        year: "numeric",
        hourCycle: "h23",
        ...clock,
    } as Intl.DateTimeFormatOptions).format(atMs);
}

export function formatDate(atMs: number, language: string): string {
    return new Intl.DateTimeFormat(locale(language), { day: "numeric", month: "short", year: "numeric" }).format(atMs);
}

/** The first four groups of four characters, to compare hashes by eye. */
export function shortHash(hash: string): string {
    return (hash.slice(0, 16).match(/.{1,4}/g) ?? []).join(" ");
}

export function groupedHash(hash: string): string {
    return (hash.match(/.{1,4}/g) ?? []).join(" ");
}

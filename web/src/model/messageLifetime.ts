/** The lifetime of messages in a room (MSC1763, `m.room.retention`). Pure. */
import { DAY_MS } from "./time.ts";

export const RETENTION_TYPES = ["m.room.retention", "org.matrix.msc1763.retention"] as const;

const LIFETIME_MIN_MS = 1_000;

/** The options in the settings. */
export const LIFETIMES_MS: readonly number[] = [1, 7, 30, 90, 365].map((days) => days * DAY_MS);

/** Null if the room does not limit the lifetime. */
export function lifetimeOf(content: unknown): number | null {
    const most = (content as { max_lifetime?: unknown } | null | undefined)?.max_lifetime;
    if (typeof most !== "number" || !Number.isSafeInteger(most) || most <= 0) return null;
    return Math.max(LIFETIME_MIN_MS, most);
}

/** The server's limits: for rooms without a setting, and the range of values for the others. */
export interface ServerLifetimes {
    default: number | null;
    min: number | null;
    max: number | null;
    /** By room id, the lifetimes that classes set. They replace all other settings. */
    byClass?: Record<string, number>;
}

export const NO_LIFETIMES: ServerLifetimes = { default: null, min: null, max: null };

/** Reads the server's response (MSC1763, "Server-defined retention"). */
export function parseServerLifetimes(answer: unknown): ServerLifetimes {
    const { policies, limits } = (answer ?? {}) as {
        policies?: Record<string, unknown> | null;
        limits?: { max_lifetime?: { min?: unknown; max?: unknown } | null } | null;
    };
    const bound = (value: unknown): number | null => lifetimeOf({ max_lifetime: value });
    const { min, max } = limits?.max_lifetime ?? {};
    const lifetimes = { default: lifetimeOf(policies?.["*"]), min: bound(min), max: bound(max) };
    const byClass = Object.entries(policies ?? {}).flatMap(([room, policy]) => {
        const lifetime = room.startsWith("!") && lifetimeOf(policy);
        return lifetime ? [[room, lifetime] as const] : [];
    });
    return byClass.length > 0 ? { ...lifetimes, byClass: Object.fromEntries(byClass) } : lifetimes;
}

/** The effective lifetime for the setting of a room, calculated like on the server. */
export function effectiveLifetime(own: number | null, server: ServerLifetimes): number | null {
    if (own === null) return server.default;
    return Math.min(Math.max(own, server.min ?? own), server.max ?? Infinity);
}

const UNITS: readonly [string, number][] = [
    ["year", 365 * DAY_MS],
    ["month", 30 * DAY_MS],
    ["week", 7 * DAY_MS],
    ["day", DAY_MS],
    ["hour", 3_600_000],
    ["minute", 60_000],
    ["second", 1_000],
];

/** For example "1 week" for 604800000: the largest unit without a remainder, otherwise rounded. */
export function formatLifetime(ms: number, language: string): string {
    const whole = UNITS.find(([, length]) => ms % length === 0);
    const [unit, length] = whole ?? UNITS.slice(3).find(([, one]) => ms >= one) ?? UNITS.at(-1)!;
    return new Intl.NumberFormat(language === "en" ? "en-GB" : `${language}-CH`, {
        style: "unit",
        unit,
        unitDisplay: "long",
        maximumFractionDigits: 0,
    }).format(Math.round(ms / length));
}

/** Years with as many leap days as they can contain, so that nothing goes before its anniversary. */
const yearsMs = (years: number): number => (years * 365 + Math.ceil(years / 4)) * DAY_MS;

/** The options for a class. */
export const CLASS_LIFETIMES_MS: readonly number[] = [
    ...[7, 30, 90, 180].map((days) => days * DAY_MS),
    ...[1, 2, 3, 5, 6, 7, 10, 15, 20, 30].map(yearsMs),
];

/** Like `formatLifetime`, but leap days count as part of their years. */
export function formatClassLifetime(ms: number, language: string): string {
    const years = Math.floor(ms / (365 * DAY_MS));
    return formatLifetime(ms <= yearsMs(years) ? years * 365 * DAY_MS : ms, language);
}

/** Decides whether and how a message notifies. Pure. */
import type { Preview } from "./roomSummary.ts";

export interface IncomingMessage {
    /** For a message of the alert service. `notice` is its kind, and `headline` and `detail` are its first lines. */
    alert?: { id?: string; notice?: string; headline: string; detail?: string; silent: boolean } | undefined;
    roomId: string;
    roomName: string;
    eventId: string;
    at: number;
    /** The time of its latest edit. */
    editedAt?: number;
    /** When the lifetime of its room ends it. */
    expiresAt?: number;
    /** The first message of its thread. */
    threadId?: string | null;
    sender: { id: string; name: string };
    direct: boolean;
    preview: Preview | null;
    /** According to the push rules of the account. `highlight`: for mentions and keywords. */
    notify: boolean;
    highlight: boolean;
    /** It mentions everybody or has a priority mark, and its sender may notify everybody. */
    priority: boolean;
    /** It is critical, and stays above every page until the user confirms it. */
    critical?: boolean;
}

/** Stored in the account data, so that all devices use them. */
export interface QuietHours {
    on: boolean;
    /** `HH:MM`, in the time zone of this device. */
    from: string;
    to: string;
    /** Do not disturb until this time, in milliseconds; 0 if it is off. */
    until: number;
    /** The time zone of the device that has last changed them. The server needs it to hold back pushes. */
    zone?: string;
}

export const QUIET_DEFAULT: QuietHours = { on: false, from: "22:00", to: "06:00", until: 0 };

/** Stored on this device. */
export interface NotificationPreferences {
    banners: boolean;
    sounds: boolean;
    /** Notifications contain the message text. */
    text: boolean;
    /** The browser receives pushes while the client is closed. */
    whenClosed: boolean;
}

export const NOTIFICATION_DEFAULTS: NotificationPreferences = {
    banners: true,
    sounds: true,
    text: true,
    whenClosed: false,
};

export type Tone = "message" | "mention" | "priority";

export interface NotificationContext {
    quiet: boolean;
    focused: boolean;
    /** The user is looking at the room. */
    seen: boolean;
    preferences: NotificationPreferences;
}

export interface NotificationDecision {
    banner: boolean;
    /** Shown within the client, because its window is in front. */
    inApp: boolean;
    tone: Tone | null;
}

const SILENT: NotificationDecision = { banner: false, inApp: false, tone: null };

/** Only priority messages override quiet hours. */
export function decideNotification(
    one: IncomingMessage,
    { quiet, focused, seen, preferences }: NotificationContext,
): NotificationDecision {
    if (seen || (!one.notify && !one.priority)) return SILENT;
    if (quiet && !one.priority) return SILENT;
    const tone: Tone = one.priority ? "priority" : one.highlight || one.direct ? "mention" : "message";
    return {
        banner: preferences.banners && !focused,
        inApp: one.priority && focused && !one.critical,
        tone: preferences.sounds && !one.alert?.silent ? tone : null,
    };
}

export function isQuiet({ on, from, to, until }: QuietHours, now: Date): boolean {
    if (until > now.getTime()) return true;
    if (!on) return false;
    const start = minutes(from);
    const end = minutes(to);
    if (start === null || end === null || start === end) return false;
    const at = now.getHours() * 60 + now.getMinutes();
    return start < end ? at >= start && at < end : at >= start || at < end;
}

function minutes(time: string): number | null {
    const [, hours, rest] = /^(\d{1,2}):(\d{2})$/.exec(time) ?? [];
    if (hours === undefined || rest === undefined) return null;
    const all = Number(hours) * 60 + Number(rest);
    return Number(hours) < 24 && Number(rest) < 60 ? all : null;
}

/** Validates quiet hours from the account data. */
export function parseQuietHours(value: unknown): QuietHours {
    const { on, from, to, until } = (typeof value === "object" && value !== null ? value : {}) as Record<
        string,
        unknown
    >;
    const time = (one: unknown, fallback: string): string =>
        typeof one === "string" && minutes(one) !== null ? one : fallback;
    return {
        on: on === true,
        from: time(from, QUIET_DEFAULT.from),
        to: time(to, QUIET_DEFAULT.to),
        until: typeof until === "number" && Number.isFinite(until) ? until : 0,
    };
}

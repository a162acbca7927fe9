/** What the page and the service worker share for notifications while the client is closed. Pure. */
import { parseListedCall } from "./callList.ts";
import { messageLine } from "./messageLine.ts";
import { cleanName, localpart } from "./names.ts";

export const PUSH_API = "/_alphorn/v1/push";
/** The kind of pusher, and the name of its capability (MSC4174). */
export const WEB_PUSH = "io.alphorn.webpush";

/** Entries of the vault. The page writes them, and the service worker reads them. */
export const PUSH_SETTINGS_ENTRY = "push-settings";
export const PUSH_KEYS_ENTRY = "push-keys";
export const PUSH_RECEIPT_ENTRY = "push-receipt-token";

/** The service worker has neither the preferences nor the translations of the page. */
export interface PushSettings {
    showsText: boolean;
    sounds: boolean;
    /** `from` contains `{name}` and `{room}`, and `priority` contains `{from}`. */
    texts: Record<"from" | "priority" | "newMessage" | "invitation" | "activated", string>;
    /** Missing in settings that an older version has saved. */
    callTexts?: Record<"ringing" | "missed" | "answered" | "declined" | "made", string>;
    /** Missing likewise. `correction` contains `{text}`. */
    changeTexts?: Record<"correction" | "corrected" | "deleted", string>;
}

/** These need no language. */
const CHANGE_SIGNS: NonNullable<PushSettings["changeTexts"]> = { correction: "✏️ {text}", corrected: "✏️", deleted: "🗑️" };

/** The newest message key of one sender in one room. */
export interface PushKey {
    roomId: string;
    sender: string;
    sessionId: string;
    /** In the format of key exports. */
    exported: unknown;
}

/** A push, as in the Push Gateway API. The first one only contains `app_id` and `ack_token`. */
export interface Push {
    app_id?: string;
    ack_token?: string;
    event_id?: string;
    room_id?: string;
    room_name?: string;
    type?: string;
    sender?: string;
    sender_display_name?: string;
    membership?: string;
    content?: Record<string, unknown>;
    counts?: { unread?: number };
    "io.alphorn.priority"?: string;
    "io.alphorn.silent"?: boolean;
    /** The `origin_server_ts` of the message. `event_id` is that of the message too, never that of an edit. */
    "io.alphorn.at"?: number;
    /** When the server has read the message. */
    "io.alphorn.as_of"?: number;
    /** The time of the latest edit. With it, `content` is that of the edit. */
    "io.alphorn.edited_at"?: number;
    "io.alphorn.expires_at"?: number;
    "io.alphorn.deleted"?: boolean;
    /** Marks a push that is no news, and only replaces the notification of a message or edit up to this time. */
    "io.alphorn.replaces"?: number;
}

/** The `data` of a message's notification, whether the page or the service worker has shown it. */
export interface NotificationData {
    roomId?: string;
    /** The id of the original message. */
    eventId?: string;
    /** Its `origin_server_ts`. */
    at?: number;
    /** That of the edit whose text is shown. */
    editedAt?: number;
    /** When the text has to disappear. */
    expiresAt?: number;
    isDeleted?: boolean;
    /** When the server has read the message for its push. */
    asOf?: number;
}

export function hasExpired({ expiresAt }: NotificationData, now: number): boolean {
    return expiresAt !== undefined && expiresAt <= now;
}

const isExpiredPush = (push: Push, now: number): boolean =>
    hasExpired({ expiresAt: push["io.alphorn.expires_at"] }, now);

export function notificationData(push: Push, now: number): NotificationData {
    return {
        roomId: push.room_id,
        eventId: push.event_id,
        at: push["io.alphorn.at"],
        editedAt: push["io.alphorn.edited_at"],
        // The notification of an expired message has no text, and has to stay: browsers require one for each push.
        expiresAt: isExpiredPush(push, now) ? undefined : push["io.alphorn.expires_at"],
        isDeleted: push["io.alphorn.deleted"],
        asOf: push["io.alphorn.as_of"],
    };
}

/** Returns true if the notification that a room has is more recent than a push. Pushes can arrive in any order. */
export function isOutdated(push: Push, shown: NotificationData): boolean {
    if (shown.eventId !== push.event_id) {
        return (shown.editedAt ?? shown.at ?? 0) > (push["io.alphorn.replaces"] ?? Infinity);
    }
    if (push["io.alphorn.deleted"]) return false;

    // A notification of the page says only which edit it shows.
    const knownAt = shown.asOf ?? shown.editedAt ?? 0;
    return shown.isDeleted === true || knownAt > (push["io.alphorn.as_of"] ?? 0);
}

/** Returns true if a notification shows what a push would show. */
export function showsPush(shown: NotificationData, push: Push): boolean {
    const isSameForm = shown.editedAt === push["io.alphorn.edited_at"] && !push["io.alphorn.deleted"];
    return shown.eventId === push.event_id && isSameForm;
}

/** Priority overrides the device's preference, but a silent alert never sounds or vibrates. */
export function isSilentPush(push: Push, { sounds }: Pick<PushSettings, "sounds">): boolean {
    const alert = push.content?.["io.alphorn.alert"] as { silent?: unknown } | undefined;
    if (push["io.alphorn.silent"] || alert?.silent === true) return true;
    return !sounds && push["io.alphorn.priority"] === undefined;
}

const BODY_LENGTH_MAX = 300;

function fill(text: string, values: Record<string, string>): string {
    return text.replace(/\{(\w+)\}/g, (_, name: string) => values[name] ?? "");
}

/** The text of a content, or an empty one if a notification must not show it. */
function textOf(content: unknown, { showsText }: PushSettings): string {
    const fields = (content ?? {}) as Record<string, unknown>;
    const hasSpoiler = typeof fields.formatted_body === "string" && fields.formatted_body.includes("data-mx-spoiler");
    return showsText && !hasSpoiler ? messageLine(fields, BODY_LENGTH_MAX) : "";
}

/** The notification for a push. `content` is that of the push, or undefined if it cannot be decrypted. */
export function describePush(
    push: Push,
    content: Record<string, unknown> | undefined,
    settings: PushSettings,
    now: number,
): { title: string; body: string } {
    const { texts, callTexts, changeTexts = CHANGE_SIGNS } = settings;
    if (push["io.alphorn.deleted"]) return { title: cleanName(push.room_name, "Alphorn"), body: changeTexts.deleted };

    const name = cleanName(push.sender_display_name, localpart(push.sender ?? "@Alphorn:"));
    const from = push.room_name ? fill(texts.from, { name, room: cleanName(push.room_name, "…") }) : name;
    const title = push["io.alphorn.priority"] ? fill(texts.priority, { from }) : from;
    if (push.membership === "invite") return { title, body: texts.invitation };
    if (content?.notification_type && callTexts) return { title, body: callTexts.made };

    const present = isExpiredPush(push, now) ? undefined : content;
    if (push["io.alphorn.edited_at"] === undefined)
        return { title, body: textOf(present, settings) || texts.newMessage };

    const text = textOf(present?.["m.new_content"], settings);
    return { title, body: text ? fill(changeTexts.correction, { text }) : changeTexts.corrected };
}

/** The service worker knows only the device's clock, which may be fast by this much. */
const CLOCK_ERROR_MS = 5 * 60_000;

/** The notification for a change of a call. A push that has waited for a long time does not ring. */
export function describeCallPush(
    push: Push,
    settings: PushSettings,
    now: number,
): { title: string; body: string; rings: boolean } {
    const outcome = parseListedCall(push.content, now - CLOCK_ERROR_MS)?.outcome ?? "missed";
    const { title } = describePush(push, undefined, settings, now);
    return { title, body: settings.callTexts?.[outcome] ?? "📞", rings: outcome === "ringing" };
}

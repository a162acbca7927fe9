/** What the page and the service worker share for notifications while the client is closed. Pure. */
import { parseListedCall } from "./callList.ts";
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
}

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

/** The notification for a push. `content` is that of the message, or undefined if it cannot be decrypted. */
export function describePush(
    push: Push,
    content: Record<string, unknown> | undefined,
    { texts, callTexts, showsText }: PushSettings,
): { title: string; body: string } {
    const name = cleanName(push.sender_display_name, localpart(push.sender ?? "@Alphorn:"));
    const from = push.room_name ? fill(texts.from, { name, room: cleanName(push.room_name, "…") }) : name;
    const title = push["io.alphorn.priority"] ? fill(texts.priority, { from }) : from;
    if (push.membership === "invite") return { title, body: texts.invitation };
    if (content?.notification_type && callTexts) return { title, body: callTexts.made };
    const hasSpoiler = String(content?.formatted_body).includes("data-mx-spoiler");
    const text = showsText && !hasSpoiler && typeof content?.body === "string" ? content.body : undefined;
    return { title, body: cleanName(text?.replace(/^(> .*\n)+\n/, ""), texts.newMessage, BODY_LENGTH_MAX) };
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
    const { title } = describePush(push, undefined, settings);
    return { title, body: settings.callTexts?.[outcome] ?? "📞", rings: outcome === "ringing" };
}

/** A timeline for views: items of the client, and the rows on the screen. Pure. */
import type { FileOwner } from "./fileOwner.ts";
import type { Urgency } from "./compose.ts";
import type { LinkPreview } from "./linkPreview.ts";
import { hasMeaningfulMarkup, joinedLines, plainText } from "./plainText.ts";
import type { SendingMarks } from "./sendingMarks.ts";
import { sameDay } from "./time.ts";
import { isAlertService } from "./names.ts";

/** Removes characters that affect other lines. Directional isolates are harmless and remain. */
export function withoutTextTricks(text: string): string {
    return text.replace(/[\u202a-\u202e]/g, "").replace(/(\p{M}{6})\p{M}+/gu, "$1");
}

const LINE_SOURCE_MAX = 5000;
const LINE_MAX = 200;

/** A message on one line of at most `most` characters. Links to users become their names, and bold and code lose their marks. */
export function singleLine(body: string, html: unknown, most = LINE_MAX): string {
    if (hasMeaningfulMarkup(html)) return joinedLines(plainText(body, html), most);

    const named = body
        .slice(0, LINE_SOURCE_MAX)
        .replace(/\[([^\]\n]{1,80})\]\(https:\/\/matrix\.to\/#\/[^)\s]{1,300}\)/g, "$1");
    return joinedLines(typeof html === "string" ? named.replace(/(\*\*|`)([^*`\s][^*`\n]*)\1/g, "$2") : named, most);
}

export type DeliveryState = "sending" | "waiting" | "sent" | "read" | "refused";

export interface Person {
    id: string;
    name: string;
    avatar: string | null;
}

export interface FileInfo {
    name: string;
    mime: string;
    sizeBytes: number | null;
    /** An mxc:// URL. */
    url: string | null;
    /** The keys of an encrypted file. */
    encrypted: Record<string, unknown> | null;
    width?: number;
    height?: number;
    durationMs?: number;
    waveform?: readonly number[];
    thumbnail?: { url: string | null; encrypted: Record<string, unknown> | null };
    blurhash?: string;
    /** Without it, the device does not store the file. */
    owner?: FileOwner;
}

/** The field of a message that contains the id, salt and text of a request for approval. */
export const APPROVAL_FIELD = "io.alphorn.approval";

export type MessageContent =
    | {
          type: "text";
          body: string;
          html: string | null;
          style: "text" | "emote" | "notice";
          previews?: readonly LinkPreview[];
          /** The id of the request for approval that the message claims to be. */
          approval?: string;
          /** The text of that request, without the link for other clients with which `body` ends. */
          summary?: string;
      }
    | {
          type: "image" | "video" | "audio" | "voice" | "file";
          file: FileInfo;
          caption: string | null;
          captionHtml: string | null;
      }
    | { type: "location"; uri: string; body: string }
    | { type: "poll"; raw: Record<string, unknown> }
    | { type: "sticker"; file: FileInfo }
    /** `isEdit`: the message was edited, and it is the edit that cannot be read. */
    | { type: "locked"; reason: LockedReason; isEdit?: boolean }
    | { type: "deleted"; by: Person | null }
    | { type: "unknown"; body: string };

/** Returns `before` if both are equal, so that its view is not rendered again. */
export function reuseIfEqual<T>(now: T, before: T | undefined): T {
    return before !== undefined && JSON.stringify(before) === JSON.stringify(now) ? before : now;
}

/** Why a message cannot be decrypted. */
export type LockedReason =
    /** No attempt has ended yet. */
    | "decrypting"
    | "missing-key"
    | "before-joining"
    | "sender-changed"
    | "sender-unknown"
    /** An edit has no content, or was deleted and the server has not said yet what the message is without it. */
    | "invalid";

/** Why a message overrides quiet hours: it mentions everybody, or has a mark. */
export type Priority = "everybody" | Urgency;

export interface Reaction {
    key: string;
    /** The key for display. */
    shown: string;
    count: number;
    /** The event id of this user's reaction, to remove it. `~` and the transaction id while it is being sent. */
    mine: string | null;
    people: readonly string[];
}

export interface ThreadSummary {
    count: number;
    lastAt: number;
    people: readonly Person[];
    /** The number of unread replies. */
    unread?: number;
    /** One of them mentions this user. */
    mentionsMe?: boolean;
}

export interface MessageItem {
    kind: "message";
    /** The React key. It does not change when a pending message arrives. */
    key: string;
    eventId: string | null;
    txnId: string | null;
    sender: Person;
    own: boolean;
    at: number;
    /** When it arrived from another server, if that was much later. */
    arrivedAt?: number;
    /** Where and when it was written, if the sender's outbox says so. */
    marks?: SendingMarks;
    content: MessageContent;
    edited: boolean;
    /** The latest edit that the server has. */
    edit?: { id: string; at: number };
    encrypted: boolean;
    /** Its room is encrypted, but the message or its edit is not. */
    bypassesEncryption?: boolean;
    replyTo: string | null;
    /** The first message of the thread that contains it. */
    threadRoot: string | null;
    /** The thread that begins with this message. */
    thread: ThreadSummary | null;
    reactions: readonly Reaction[];
    /** The ids of mentioned users. */
    mentions: readonly string[];
    mentionsMe: boolean;
    priority: Priority | null;
    state: DeliveryState;
    readCount: number;
    /** The ids of the members who cannot decrypt this user's message. */
    unreadableFor?: readonly string[];
    /** The kind of failure, for refused messages. */
    refusal: string | null;
    /** The progress of the upload, from 0 to 1. */
    progress: number | null;
}

/** A state event, shown as a single line. */
export type StateChange =
    | {
          kind:
              | "joined"
              | "left"
              | "rejected"
              | "created"
              | "encrypted"
              | "avatar"
              | "topic"
              | "upgraded"
              | "pinned"
              | "powers"
              | "residency"
              | "phoned"
              | "knocked";
      }
    /** In a chat with a rota, the topic says who is on duty. */
    | { kind: "handover"; text: string }
    /** The duration is known once everybody has left. */
    | { kind: "called"; durationMs?: number }
    | { kind: "invited" | "removed" | "banned" | "unbanned"; target: Person }
    | { kind: "shared"; target: Person; isRecent?: boolean }
    | { kind: "renamed"; name: string }
    | { kind: "called-themselves"; before: string; after: string };

export interface StateEventItem {
    kind: "state-event";
    key: string;
    eventId: string;
    sender: Person;
    own: boolean;
    at: number;
    arrivedAt?: number;
    change: StateChange;
}

export type TimelineItem = MessageItem | StateEventItem;

export type Row =
    | { row: "day"; key: string; at: number }
    | { row: "new"; key: string; at: number }
    | { row: "only-here"; key: string }
    | { row: "message"; key: string; item: MessageItem; first: boolean; last: boolean }
    /** Several messages in a row that cannot be decrypted. */
    | { row: "locked"; key: string; items: readonly MessageItem[] }
    | { row: "state-events"; key: string; items: readonly StateEventItem[] };

const GROUP_MS = 5 * 60 * 1000;
const STATE_EVENTS_GROUP_MAX = 50;
/** In a direct chat, the other state events say nothing that both do not know. */
const SHOWN_IN_DIRECT_CHATS: readonly StateChange["kind"][] = [
    "left",
    "rejected",
    "removed",
    "banned",
    "upgraded",
    "called",
    "shared",
];

/**
 * Adds date lines and the "new" line, and groups messages of one sender. `firstNew`: the event below the "new" line.
 * `direct`: the room is a direct chat.
 */
export function timelineRows(all: readonly TimelineItem[], firstNew: string | null, direct = false): Row[] {
    const rows: Row[] = [];
    let before: TimelineItem | null = null;
    let onlyHere = false;
    let day = 0;
    const dayKeys = new Set<string>();
    const isShown = (item: TimelineItem): boolean =>
        !direct || item.kind === "message" || SHOWN_IN_DIRECT_CHATS.includes(item.change.kind);
    for (const item of all) {
        if (!isShown(item)) continue;
        // The timeline has the order of arrival.
        const at = item.arrivedAt ?? item.at;
        if (!day || !sameDay(day, at)) {
            // The clocks of other servers can make a day appear twice.
            const key = `day-${new Date(at).toDateString()}`;
            rows.push({ row: "day", key: dayKeys.has(key) ? `${key}-${item.key}` : key, at });
            dayKeys.add(key);
            day = at;
            before = null;
        }
        if (firstNew !== null && item.eventId === firstNew) {
            rows.push({ row: "new", key: "new", at: item.at });
            before = null;
        }
        if (item.kind === "message" && item.state === "waiting" && !onlyHere) {
            rows.push({ row: "only-here", key: "only-here" });
            onlyHere = true;
            before = null;
        }
        pushItem(rows, item, before);
        before = item;
    }
    return rows;
}

/** The ids of the events that a row shows. */
export function eventsOf(row: Row): string[] {
    const items = row.row === "message" ? [row.item] : "items" in row ? row.items : [];

    return items.flatMap((item) => item.eventId ?? []);
}

function pushItem(rows: Row[], item: TimelineItem, before: TimelineItem | null): void {
    const top = rows.at(-1);
    if (item.kind === "state-event") {
        if (top?.row === "state-events" && top.items.length < STATE_EVENTS_GROUP_MAX) {
            rows[rows.length - 1] = { ...top, items: [...top.items, item] };
        } else {
            rows.push({ row: "state-events", key: item.key, items: [item] });
        }
        return;
    }
    if (isFoldable(item) && pushLocked(rows, item)) return;
    const joins =
        top?.row === "message" &&
        before?.kind === "message" &&
        before.sender.id === item.sender.id &&
        Math.abs(item.at - before.at) < GROUP_MS &&
        // An update or all-clear must not look like the rest of the alert above it, and needs its own time.
        !isAlertService(item.sender.id) &&
        // The quote of a reply would seem to be about the next message, too.
        item.replyTo === null &&
        before.replyTo === null &&
        before.unreadableFor?.join() === item.unreadableFor?.join() &&
        before.content.type !== "deleted" &&
        item.content.type !== "deleted";
    if (joins) rows[rows.length - 1] = { ...top, last: false };
    rows.push({ row: "message", key: item.key, item, first: !joins, last: true });
}

/** An edit that cannot be read needs its own line, because people have read the text that it replaces. */
const isFoldable = ({ content, thread }: MessageItem): boolean =>
    content.type === "locked" && !content.isEdit && thread === null;

/** Joins a message that cannot be decrypted with the sender's previous ones. Returns false if there are none. */
function pushLocked(rows: Row[], item: MessageItem): boolean {
    const top = rows.at(-1);
    const before = top?.row === "locked" ? top.items[0] : top?.row === "message" ? top.item : undefined;
    // The line names the person whose device has the keys.
    if (before?.sender.id !== item.sender.id) return false;
    if (top?.row === "locked") rows[rows.length - 1] = { ...top, items: [...top.items, item] };
    else if (top?.row === "message" && isFoldable(top.item))
        rows[rows.length - 1] = { row: "locked", key: `locked-${top.key}`, items: [top.item, item] };
    else return false;
    return true;
}

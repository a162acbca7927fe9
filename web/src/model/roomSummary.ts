/** A room in the room list. */
import { matcherOf } from "./folding.ts";
import type { Priority } from "./timeline.ts";

export type Preview =
    | { kind: "text"; sender: string; own: boolean; text: string }
    | {
          kind: "image" | "file" | "video" | "voice" | "audio" | "poll" | "location" | "sticker";
          sender: string;
          own: boolean;
      }
    | { kind: "locked" | "deleted"; sender: string; own: boolean };

export interface CriticalMessage {
    eventId: string;
}

/** A room in which somebody writes to a rota. */
export interface DutyChat {
    rota: string;
    status: "done" | "open" | "unread" | "closed";
    onDuty: readonly string[];
    /** The next handover. */
    until: number | null;
    isAsker: boolean;
    /** The user is a member only for the keys, so the room is hidden and silent. */
    isOffDuty: boolean;
}

export const isHidden = (room: RoomSummary): boolean => !!(room.isPhoneCall || room.isAlerts || room.duty?.isOffDuty);

export interface RoomSummary {
    id: string;
    name: string;
    kind: "room" | "person";
    /** The other user of a direct chat. */
    person: string | null;
    avatar: string | null;
    membership: "join" | "invite";
    inviter: { id: string; name: string } | null;
    encrypted: boolean;
    /** The number of users who have asked to join, if this user may accept them. */
    knocks: number;
    members: number;
    /** The unread messages, with those in threads. */
    unread: number;
    /** Older ones are still being looked for, or are too far back. */
    isLowerBound?: boolean;
    mentions: number;
    /** The messages that were edited after this user had read them. */
    corrections?: number;
    /** Marked as unread by the user. */
    markedUnread: boolean;
    muted: boolean;
    favourite: boolean;
    lowPriority: boolean;
    /** The priority of an unread message. */
    priority: Priority | null;
    /** The newest critical message that this user has not confirmed. */
    critical?: CriticalMessage | null;
    lastAt: number;
    preview: Preview | null;
    typing: readonly string[];
    isSpace: boolean;
    /** It only carries a call to a phone, so nobody reads its chat. */
    isPhoneCall?: boolean;
    /** The room of the alert service, whose messages are under "My alerts". */
    isAlerts?: boolean;
    duty?: DutyChat;
    /** The room that replaced this one. */
    successor?: string | null;
    /** The labels that a site needs to hold the room. */
    residency?: readonly string[];
    /** From the cached list: the room itself has not been read yet. */
    fromCache?: boolean;
}

export type ListFilter = "all" | "unread" | "mentions" | "people";

export function isUnread(room: RoomSummary): boolean {
    return room.mentions > 0 || !!room.priority || room.markedUnread || (hasNews(room) && !room.muted);
}

/** There is something to read, even if the room is muted. */
export const hasNews = (room: RoomSummary): boolean => room.unread > 0 || !!room.corrections;

/** Returns true if both look the same in the list. */
export function isSameSummary(a: RoomSummary | undefined, b: RoomSummary): boolean {
    return a !== undefined && JSON.stringify(a) === JSON.stringify(b);
}

/** Invitations first, then favourites, then by activity. Rooms with low priority are last. */
export function compareRooms(a: RoomSummary, b: RoomSummary): number {
    return rank(a) - rank(b) || b.lastAt - a.lastAt || (a.id < b.id ? -1 : 1);
}

function rank(room: RoomSummary): number {
    if (room.membership === "invite") return 0;
    if (room.priority) return 1;
    if (room.favourite) return 2;
    return room.lowPriority ? 4 : 3;
}

/** `inside`: the rooms of the selected space. Invitations are always shown. */
export function filterRooms(
    rooms: readonly RoomSummary[],
    filter: ListFilter,
    words: string,
    inside: ReadonlySet<string> | null = null,
): RoomSummary[] {
    const matches = matcherOf(words);
    const joined = new Set(rooms.map((room) => (room.membership === "join" ? room.id : "")));
    return rooms.filter((room) => {
        // The old room is hidden for members of the new one, once they have read it.
        if (room.successor && joined.has(room.successor) && !isUnread(room)) return false;
        if (isHidden(room)) return false;
        if (room.isSpace && room.membership !== "invite") return false;
        if (inside && room.membership !== "invite" && !inside.has(room.id)) return false;
        if (filter === "unread" && !isUnread(room) && room.membership !== "invite") return false;
        if (filter === "people" && room.kind !== "person") return false;
        return matches(room.name);
    });
}

export type ListRow = { row: "room"; room: RoomSummary } | { row: "section"; section: "favourites" | "recent" | "low" };

/** Adds headings if there are several sections. The rooms have to be sorted. */
export function sectionsOf(rooms: readonly RoomSummary[]): ListRow[] {
    const part = (room: RoomSummary): "favourites" | "recent" | "low" => {
        if (room.membership === "invite" || room.priority) return "recent";
        return room.favourite ? "favourites" : room.lowPriority ? "low" : "recent";
    };
    const several = rooms.some((room) => part(room) !== "recent");
    const rows: ListRow[] = [];
    // Invitations and urgent chats above the favourites get no heading.
    let before: string | null = rooms.some((room) => part(room) === "favourites") ? "recent" : null;
    for (const room of rooms) {
        const now = part(room);
        if (several && now !== before) rows.push({ row: "section", section: now });
        before = now;
        rows.push({ row: "room", room });
    }
    return rows;
}

/** The number in the navigation. */
export function unreadConversations(rooms: readonly RoomSummary[]): number {
    return rooms.filter((room) => isChat(room) && (room.membership === "invite" || isUnread(room))).length;
}

export function unreadMentions(rooms: readonly RoomSummary[]): number {
    return rooms.reduce((sum, room) => sum + (isChat(room) ? room.mentions : 0), 0);
}

/** The chat to read after this one: those with a mention come first, and otherwise the list's order counts. */
export function nextUnreadRoom(rooms: readonly RoomSummary[], current: string): RoomSummary | undefined {
    const unread = rooms.filter((room) => room.id !== current && isChat(room) && isUnread(room));

    return unread.find((room) => room.priority || room.mentions > 0) ?? unread[0];
}

const isChat = (room: RoomSummary): boolean => !room.isSpace && !isHidden(room);

const EXACT_COUNT_MAX = 999;
const LOWER_BOUND_MAX = 99;

/** A number of unread messages, for a badge. */
export function formatCount(count: number, isLowerBound = false): string {
    const most = isLowerBound ? LOWER_BOUND_MAX : EXACT_COUNT_MAX;

    return isLowerBound || count > most ? `${Math.min(count, most)}+` : String(count);
}

const SMALL_ROOM_MEMBERS_MAX = 100;

/** The members of a large room, and their devices, are only loaded when they are needed. */
export const isLarge = (members: number): boolean => members > SMALL_ROOM_MEMBERS_MAX;

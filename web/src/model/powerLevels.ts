/** Permissions in a room: power levels, and the roles that users see. */
import { HISTORY_SHARED } from "./keyRepair.ts";
import { RESIDENCY } from "./sites.ts";

export interface PowerLevels {
    users: Readonly<Record<string, number>>;
    usersDefault: number;
    events: Readonly<Record<string, number>>;
    eventsDefault: number;
    stateDefault: number;
    invite: number;
    kick: number;
    ban: number;
    redact: number;
    notifyRoom: number;
    /** In newer room versions, the creators have unlimited power. */
    creators: readonly string[];
}

export type Role = "owner" | "administrator" | "moderator" | "member" | "reader";

/** Actions that require a power level. */
export type RoomAction =
    | "write"
    | "invite"
    | "remove"
    | "ban"
    | "delete"
    | "notifyAll"
    | "name"
    | "topic"
    | "avatar"
    | "pin"
    | "history"
    | "lifetime"
    | "class"
    | "access"
    | "residency"
    | "encryption"
    | "aliases"
    | "children"
    | "roles"
    | "upgrade"
    | "guests"
    | "stickers";

const EVENT_TYPES: Partial<Record<RoomAction, string>> = {
    name: "m.room.name",
    topic: "m.room.topic",
    avatar: "m.room.avatar",
    pin: "m.room.pinned_events",
    history: "m.room.history_visibility",
    lifetime: "m.room.retention",
    class: "io.alphorn.class",
    access: "m.room.join_rules",
    encryption: "m.room.encryption",
    aliases: "m.room.canonical_alias",
    children: "m.space.child",
    roles: "m.room.power_levels",
    upgrade: "m.room.tombstone",
    guests: "m.room.guest_access",
    stickers: "m.room.image_pack",
};

/** Actions whose required level can be changed, in the order of the settings page. */
export const CONFIGURABLE_ACTIONS: readonly RoomAction[] = [
    "write",
    "invite",
    "remove",
    "ban",
    "delete",
    "notifyAll",
    "pin",
    "name",
    "topic",
    "avatar",
    "aliases",
    "access",
    "history",
    "lifetime",
    "encryption",
    "roles",
];
export const CONFIGURABLE_SPACE_ACTIONS: readonly RoomAction[] = [
    "children",
    "invite",
    "remove",
    "ban",
    "name",
    "topic",
    "avatar",
    "aliases",
    "access",
    "history",
    "roles",
];

export const MODERATOR_LEVEL = 50;
export const ADMINISTRATOR_LEVEL = 100;

type Content = Readonly<Record<string, unknown>>;

const record = (value: unknown): Content =>
    typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Content) : {};

/** Levels are integers. Older rooms may contain them as strings. */
function level(value: unknown, fallback: number): number {
    const number = typeof value === "string" && /^\s*[+-]?\d+\s*$/.test(value) ? Number(value) : value;
    return typeof number === "number" && Number.isSafeInteger(number) ? number : fallback;
}

function levels(value: unknown): Record<string, number> {
    const found: Record<string, number> = {};
    for (const [key, one] of Object.entries(record(value))) {
        const number = level(one, Number.NaN);
        if (!Number.isNaN(number)) found[key] = number;
    }
    return found;
}

/** `content`: null if the room has no `m.room.power_levels`; the defaults of the specification apply. */
export function parsePowerLevels(
    content: Content | null,
    creator: string | null,
    creators: readonly string[],
): PowerLevels {
    if (content === null) {
        return {
            ...parsePowerLevels({}, null, creators),
            users: creator && creators.length === 0 ? { [creator]: ADMINISTRATOR_LEVEL } : {},
            stateDefault: 0,
        };
    }
    return {
        users: levels(content.users),
        usersDefault: level(content.users_default, 0),
        events: levels(content.events),
        eventsDefault: level(content.events_default, 0),
        stateDefault: level(content.state_default, 50),
        invite: level(content.invite, 0),
        kick: level(content.kick, 50),
        ban: level(content.ban, 50),
        redact: level(content.redact, 50),
        notifyRoom: level(record(content.notifications).room, 50),
        creators,
    };
}

export function levelOf(powers: PowerLevels, userId: string): number {
    if (powers.creators.includes(userId)) return Number.POSITIVE_INFINITY;
    return Object.hasOwn(powers.users, userId) ? powers.users[userId]! : powers.usersDefault;
}

export function requiredLevel(powers: PowerLevels, act: RoomAction): number {
    switch (act) {
        case "write":
            return powers.events["m.room.message"] ?? powers.eventsDefault;
        case "invite":
            return powers.invite;
        case "remove":
            return powers.kick;
        case "ban":
            return powers.ban;
        case "delete":
            return powers.redact;
        case "notifyAll":
            return powers.notifyRoom;
        case "residency":
            // The server writes the ACL in the name of the same user.
            return Math.max(
                ...[RESIDENCY, "m.room.server_acl"].map((type) => powers.events[type] ?? powers.stateDefault),
            );
        default:
            return powers.events[EVENT_TYPES[act]!] ?? powers.stateDefault;
    }
}

export function isAllowed(powers: PowerLevels, userId: string, act: RoomAction): boolean {
    return levelOf(powers, userId) >= requiredLevel(powers, act);
}

export function roleOf(powers: PowerLevels, userId: string): Role {
    const own = levelOf(powers, userId);
    return own === Number.POSITIVE_INFINITY ? "owner" : roleAt(powers, own);
}

export function roleAt(powers: PowerLevels, own: number): Role {
    if (own >= ADMINISTRATOR_LEVEL) return "administrator";
    if (own >= MODERATOR_LEVEL) return "moderator";
    return own < requiredLevel(powers, "write") ? "reader" : "member";
}

/** Returns true for levels without a role. They are shown as numbers. */
export function isCustomLevel(powers: PowerLevels, own: number): boolean {
    return (
        Number.isFinite(own) &&
        own !== ADMINISTRATOR_LEVEL &&
        own !== MODERATOR_LEVEL &&
        own !== 0 &&
        own !== powers.usersDefault
    );
}

/** Users can only remove or ban others with a lower level. */
export function mayActOn(powers: PowerLevels, me: string, other: string, act: "remove" | "ban"): boolean {
    return me !== other && isAllowed(powers, me, act) && levelOf(powers, me) > levelOf(powers, other);
}

/** Returns true if `me` may set this level for `other`. */
export function mayAssignLevel(powers: PowerLevels, me: string, other: string, wanted: number): boolean {
    const own = levelOf(powers, me);
    if (!isAllowed(powers, me, "roles") || powers.creators.includes(other) || wanted > own) return false;
    return me === other || levelOf(powers, other) < own;
}

/** The content with a changed level for one user. */
export function withLevel(content: Content, userId: string, wanted: number): Record<string, unknown> {
    const users = { ...record(content.users) };
    if (wanted === level(content.users_default, 0)) delete users[userId];
    else users[userId] = wanted;
    return { ...content, users };
}

/**
 * A redaction takes a reaction back. Encrypted votes look like messages, so readers vote only without encryption. A reader
 * usually passes a key on only together with the notice of it.
 */
const READERS_EVENTS = [
    "m.reaction",
    "m.room.redaction",
    "m.poll.response",
    "org.matrix.msc3381.poll.response",
    HISTORY_SHARED,
];

/** The content of a room in which only moderators write, and everybody reacts. */
export function forAnnouncements(content: Content): Record<string, unknown> {
    const allowed = Object.fromEntries(READERS_EVENTS.map((type) => [type, 0]));

    return { ...content, events_default: MODERATOR_LEVEL, events: { ...allowed, ...record(content.events) } };
}

/** The content with a changed level for one action. */
export function withRequiredLevel(content: Content, act: RoomAction, wanted: number): Record<string, unknown> {
    switch (act) {
        case "write":
            if (Object.hasOwn(record(content.events), "m.room.message")) break;
            return wanted === MODERATOR_LEVEL ? forAnnouncements(content) : { ...content, events_default: wanted };
        case "invite":
        case "ban":
            return { ...content, [act]: wanted };
        case "remove":
            return { ...content, kick: wanted };
        case "delete":
            return { ...content, redact: wanted };
        case "notifyAll":
            return { ...content, notifications: { ...record(content.notifications), room: wanted } };
    }
    const type = act === "write" ? "m.room.message" : EVENT_TYPES[act]!;
    return { ...content, events: { ...record(content.events), [type]: wanted } };
}

/**
 * How many users could still assign roles if this user had the level `wanted`. With none, the room cannot be
 * administered any more.
 */
export function countRoleManagers(powers: PowerLevels, without: string, wanted: number): number {
    const needs = requiredLevel(powers, "roles");
    const others = Object.entries(powers.users).filter(([id, own]) => id !== without && own >= needs).length;
    return powers.creators.length + others + (wanted >= needs ? 1 : 0);
}

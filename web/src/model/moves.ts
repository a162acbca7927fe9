/** Moves of accounts between sites. Pure. */

/** The account data that the server changes with each step of a move. */
export const DEPARTURE = "io.alphorn.move.departure";
/** The field of a profile, and of a refused sign-in, that names the new account. */
const MOVED_TO = "io.alphorn.moved_to";

export interface Departure {
    to: string;
    url: string | null;
    stage: "offered" | "copying" | "moved" | "leaving" | "ended";
    /** When an offer expires, or when the account leaves its rooms. */
    until: number;
}

export interface Arrival {
    from: string;
    stage: "copying" | "done" | "failed";
    rooms_joined: number;
    rooms_failed: number;
    keys: number;
}

export interface MoveStatus {
    allowed: boolean;
    departure: Departure | null;
    arrival: Arrival | null;
}

export type RoomIssue = "residency" | "excluded" | "no_invites" | "creator" | "rights" | "history";

export interface MovePreview {
    rooms: { room_id: string; obstacle: RoomIssue | null; losses: RoomIssue[] }[];
    keys_recoverable: boolean;
    leave_after_ms: number;
}

export function isUserId(text: string): boolean {
    return /^@[^\s:]+:\S+$/.test(text);
}

/** The account to which somebody has moved, with the address of its web client. */
export function parseNewHome(fields: Readonly<Record<string, unknown>>): { id: string; url: string | null } | null {
    const { [MOVED_TO]: id, "io.alphorn.moved_to_url": url } = fields;
    if (typeof id !== "string" || !isUserId(id)) return null;
    return { id, url: typeof url === "string" && /^https?:\/\//.test(url) ? url : null };
}

/** The ids of the rooms that have an obstacle or a loss. */
export function roomsWith({ rooms }: MovePreview, issue: RoomIssue): string[] {
    return rooms.filter((room) => room.obstacle === issue || room.losses.includes(issue)).map((room) => room.room_id);
}

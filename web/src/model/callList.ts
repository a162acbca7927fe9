/** The user's recent calls, which the server keeps in account data. Pure. */

export const CALL_LIST = "io.alphorn.calls";
/** The account data with the time of the latest missed call that the user has seen. */
export const CALLS_SEEN = "io.alphorn.calls_seen";

/** How long the server lets a call ring. */
export const RING_MS = 45_000;
/** The server rings nobody in a room with more people. */
export const RUNG_PEOPLE_MAX = 50;

const OUTCOMES = ["made", "ringing", "answered", "declined", "missed"] as const;

export interface ListedCall {
    roomId: string;
    caller: string;
    /** The server's time when it began to ring. */
    at: number;
    video: boolean;
    group: boolean;
    outcome: (typeof OUTCOMES)[number];
}

/** Returns null for an invalid entry. A call whose time has run out is missed. */
export function parseListedCall(entry: unknown, now: number): ListedCall | null {
    const { room_id: roomId, caller, at, video, group, outcome: stored } = (entry ?? {}) as Record<string, unknown>;
    const known = OUTCOMES.find((one) => one === stored);
    if (typeof roomId !== "string" || typeof caller !== "string" || typeof at !== "number" || !known) return null;

    const outcome = known === "ringing" && now >= at + RING_MS ? "missed" : known;
    return { roomId, caller, at, video: video === true, group: group === true, outcome };
}

/** Returns the calls, the latest first. */
export function parseCallList(content: { calls?: unknown } | undefined, now: number): ListedCall[] {
    const entries: unknown[] = Array.isArray(content?.calls) ? content.calls : [];
    return entries.flatMap((entry) => parseListedCall(entry, now) ?? []).sort((a, b) => b.at - a.at);
}

export function unseenCalls(calls: readonly ListedCall[], seen: { at?: unknown } | undefined): ListedCall[] {
    const seenAt = typeof seen?.at === "number" ? seen.at : 0;
    return calls.filter((call) => call.outcome === "missed" && call.at > seenAt);
}

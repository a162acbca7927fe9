/**
 * The state machine of a call. Pure: events and the time come from outside.
 *
 * Three things change independently: this device's `line` to the server, the `peer` of a direct call, and whether the user
 * has put the call on hold. `phaseOf` reduces them to the one phase that is shown, and `toneOf` says how it sounds.
 */

/** How long the others ring. */
export const RING_MS = 45_000;
/** How long a call waits for a lost connection, on either side. */
export const RECONNECT_TIMEOUT_MS = 120_000;
/** Shorter interruptions are not mentioned. */
const LINE_GRACE_MS = 1_000;
/** Longer, because the media of somebody who hangs up ends before their event arrives. */
const PEER_GRACE_MS = 2_000;

export type EndReason =
    | "declined"
    /** Not answered, by somebody who is in another call. */
    | "busy"
    | "unanswered"
    /** The peer has hung up. */
    | "over"
    /** A host has ended the call. */
    | "ended"
    | "removed"
    | "elsewhere"
    /** The call was never connected. */
    | "failed"
    /** The connection of either side did not come back. */
    | "lost";

/** "unreachable": a member of the call without media. "timedOut": the server has ended their membership. */
export type PeerPresence = "absent" | "timedOut" | "unreachable" | "holding" | "present";

const UNANSWERED = ["dialling", "ringing", "busy"] as const;

export interface CallState {
    /** "delayed": the server is too busy for the first connection. */
    line: "connecting" | "delayed" | "up" | "down";
    lineSince: number;
    /** Null in the call of a group, which depends on nobody. */
    peer: (typeof UNANSWERED)[number] | "answering" | Exclude<PeerPresence, "absent"> | null;
    peerSince: number;
    held: boolean;
    /** "left": the user has hung up. "moved": the call continues in another room. */
    end: EndReason | "left" | "moved" | null;
    /** The time of the latest event. */
    now: number;
}

export type CallStateEvent =
    /** "announced": the room knows that this device takes part, so the peer rings. */
    | { type: "announced" | "busy" | "declined" }
    | { type: "connected" | "interrupted" | "delayed" | "failed" }
    | { type: "peer"; presence: PeerPresence }
    | { type: "hold"; held: boolean }
    | { type: "end"; reason: NonNullable<CallState["end"]> }
    | { type: "tick" };

export type CallPhase =
    | (typeof UNANSWERED)[number]
    | "joining"
    | "delayed"
    | "connected"
    | "holding"
    | "heldByPeer"
    | "reconnecting"
    | "waitingForPeer"
    | "ended";

export function initialState(kind: "outgoing" | "answering" | "group", now: number): CallState {
    const peer = ({ outgoing: "dialling", answering: "answering", group: null } as const)[kind];

    return { line: "connecting", lineSince: now, peer, peerSince: now, held: false, end: null, now };
}

export const isUnanswered = ({ peer }: CallState): boolean => UNANSWERED.some((one) => one === peer);

const wasConnected = ({ line }: CallState): boolean => line === "up" || line === "down";

export function transition(state: CallState, event: CallStateEvent, now: number): CallState {
    return state.end ? state : { ...state, now, ...changeOf(state, event, now) };
}

function changeOf(state: CallState, event: CallStateEvent, now: number): Partial<CallState> {
    switch (event.type) {
        case "announced":
            return state.peer === "dialling" ? { peer: "ringing", peerSince: now } : {};
        case "busy":
            return isUnanswered(state) ? { peer: "busy" } : {};
        case "declined":
            return isUnanswered(state) ? { end: state.peer === "busy" ? "busy" : "declined" } : {};
        case "connected":
            return { line: "up", lineSince: now };
        case "interrupted":
            return state.line === "up" ? { line: "down", lineSince: now } : {};
        case "delayed":
            return wasConnected(state) ? {} : { line: "delayed" };
        case "failed":
            return { end: wasConnected(state) ? "lost" : "failed" };
        case "peer":
            return peerChange(state, event.presence, now);
        case "hold":
            // The peer would answer a call in which nobody speaks.
            return event.held && isUnanswered(state) ? { end: "left" } : { held: event.held };
        case "end":
            return { end: event.reason };
        case "tick":
            return { end: timeoutOf(state, now) };
    }
}

function peerChange(state: CallState, presence: PeerPresence, now: number): Partial<CallState> {
    if (state.peer === null || state.peer === presence) return {};
    if (isUnanswered(state) && (presence === "absent" || presence === "timedOut")) return {};
    if (presence === "absent") return { end: "over" };

    if (presence === "unreachable") {
        // The membership arrives before the media, both at the start and after a time-out.
        if (isUnanswered(state) || state.peer === "answering") return { peer: "answering" };
        if (state.peer === "timedOut") return { peer: presence };
    }

    return { peer: presence, peerSince: now };
}

function timeoutOf(state: CallState, now: number): EndReason | null {
    const { peer, peerSince, line, lineSince } = state;

    if (isUnanswered(state) && now - peerSince >= RING_MS) {
        if (peer === "dialling") return "failed";
        return peer === "busy" ? "busy" : "unanswered";
    }

    // Without a line, this device would not notice that the peer is back.
    const waitedMs = line === "up" ? now - Math.max(peerSince, lineSince) : 0;
    return peer === "timedOut" && waitedMs >= RECONNECT_TIMEOUT_MS ? "lost" : null;
}

export function phaseOf({ end, held, line, lineSince, peer, peerSince, now }: CallState): CallPhase {
    if (end) return "ended";
    if (held) return "holding";
    if (line === "delayed") return "delayed";
    if (line === "down" && now - lineSince >= LINE_GRACE_MS) return "reconnecting";
    if (peer === "dialling" || peer === "ringing" || peer === "busy") return peer;
    if (line === "connecting" || peer === "answering") return "joining";
    if (peer === "timedOut" || (peer === "unreachable" && now - peerSince >= PEER_GRACE_MS)) return "waitingForPeer";

    return peer === "holding" ? "heldByPeer" : "connected";
}

export type CallTone =
    | "ring"
    | "callWaiting"
    | "ringback"
    | "busyRingback"
    | "connected"
    | "held"
    | "holdReminder"
    | "reconnecting"
    | "waitingForPeer"
    | "busy"
    | "declined"
    | "unanswered"
    | "ended"
    | "failed"
    | "telephone"
    | "test";

const PHASE_TONES: Partial<Record<CallPhase, CallTone>> = {
    ringing: "ringback",
    busy: "busyRingback",
    delayed: "reconnecting",
    connected: "connected",
    heldByPeer: "held",
    reconnecting: "reconnecting",
    waitingForPeer: "waitingForPeer",
};

const END_TONES: Record<NonNullable<CallState["end"]>, CallTone | null> = {
    declined: "declined",
    busy: "busy",
    unanswered: "unanswered",
    over: "ended",
    ended: "ended",
    removed: "ended",
    elsewhere: "ended",
    left: "ended",
    moved: null,
    failed: "failed",
    lost: "failed",
};

export function toneOf(state: CallState): CallTone | null {
    return state.end ? END_TONES[state.end] : (PHASE_TONES[phaseOf(state)] ?? null);
}

/** The tone for the calls in which the user does not talk: one that rings, and one on hold. */
export function backgroundTone(calls: { ringing: boolean; active: boolean; held: boolean }): CallTone | null {
    if (calls.ringing) return calls.active ? "callWaiting" : "ring";

    return calls.held && !calls.active ? "holdReminder" : null;
}

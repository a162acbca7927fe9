/** Calls in rooms: who takes part, and who is invited. Pure. */
import { CALL_MEMBER, CALL_NOTIFICATION } from "./callDuration.ts";

export { CALL_MEMBER, CALL_NOTIFICATION };

/** The sticky event of a participant, which Element Call sends instead in its Matrix 2.0 mode. */
export const STICKY_CALL_MEMBER = "org.matrix.msc4143.rtc.member";
/** Declines an invitation. Specification: MSC4310. */
export const CALL_DECLINE = "org.matrix.msc4310.rtc.decline";

/** Reactions in a call, by the names for which Element Call plays sounds. */
export const CALL_REACTIONS = { thumbsup: "👍", thumbsdown: "👎", clapping: "👏", party: "🎉" } as const;

/** The membership of clients that do not set its lifetime. */
const LIFETIME_DEFAULT_MS = 4 * 3_600_000;
/** No call rings longer. */
const RING_MS_MAX = 120_000;

/** A device that takes part in a call. */
export interface CallMember {
    userId: string;
    deviceId: string;
    /** The server's time when it joined. */
    since: number;
    /** The membership is invalid afterwards. */
    until: number;
    video: boolean;
}

/** An event as far as calls need it. `at` is the server's time. */
export interface CallEvent {
    id: string;
    type: string;
    sender: string;
    at: number;
    content: Readonly<Record<string, unknown>>;
    /** For how long the event is sticky. Specification: MSC4354. */
    stickyMs?: number | undefined;
}

const text = (value: unknown): string | null => (typeof value === "string" ? value : null);
const time = (value: unknown, otherwise: number): number =>
    typeof value === "number" && Number.isFinite(value) && value >= 0 ? value : otherwise;

/** Returns null if the device has left, or if the event is about something else. */
export function parseCallMember(event: CallEvent): CallMember | null {
    if (event.type === STICKY_CALL_MEMBER) return parseStickyMember(event);
    return event.type === CALL_MEMBER ? parseStateMember(event) : null;
}

function parseStickyMember({ sender, at, content, stickyMs }: CallEvent): CallMember | null {
    const { member, application } = content as Record<string, Record<string, unknown> | null | undefined>;
    const deviceId = text(member?.device_id);
    if (!stickyMs || !deviceId || member?.user_id !== sender) return null;
    if (content.slot_id !== "m.call#ROOM" || application?.type !== "m.call") return null;
    const video = application["m.call.intent"] !== "audio";
    return { userId: sender, deviceId, since: at, until: at + stickyMs, video };
}

function parseStateMember({ sender, at, content }: CallEvent): CallMember | null {
    const deviceId = text(content.device_id);
    const callId = content.call_id ?? "";
    if (!deviceId || content.application !== "m.call" || (callId !== "" && callId !== "ROOM")) return null;
    const since = time(content.created_ts, at);
    return {
        userId: sender,
        deviceId,
        since,
        until: since + time(content.expires, LIFETIME_DEFAULT_MS),
        video: content["m.call.intent"] !== "audio",
    };
}

export interface CallInvitation {
    eventId: string;
    caller: string;
    at: number;
    ringsUntil: number;
    /** Calls of groups are shown without ringing. Null if the caller leaves that to the client. */
    rings: boolean | null;
    video: boolean;
}

export function parseInvitation({ id, type, sender, at, content }: CallEvent): CallInvitation | null {
    if (type !== CALL_NOTIFICATION) return null;
    return {
        eventId: id,
        caller: sender,
        at,
        ringsUntil: at + Math.min(time(content.lifetime, 30_000), RING_MS_MAX),
        rings: content.notification_type === undefined ? null : content.notification_type === "ring",
        video: content["m.call.intent"] !== "audio",
    };
}

/** The invitation that an event declines. */
export function declinedInvitation({ type, content }: CallEvent): string | null {
    const relation = content["m.relates_to"] as { event_id?: unknown } | null | undefined;
    return type === CALL_DECLINE ? text(relation?.event_id) : null;
}

export interface RingContext {
    now: number;
    me: string;
    members: readonly CallMember[];
    /** When a device of this user last joined or left a call of the room. */
    ownChangeAt: number;
    /** Invitations that this user has declined on any device. */
    declined: ReadonlySet<string>;
}

/**
 * Whether a device rings. All devices of a user decide it from the same events, so they start and stop together, in
 * whatever order the events arrive.
 */
export function isRinging(
    invitation: CallInvitation,
    { now, me, members, ownChangeAt, declined }: RingContext,
): boolean {
    return (
        invitation.caller !== me &&
        now < invitation.ringsUntil &&
        !declined.has(invitation.eventId) &&
        // Answered, perhaps on another device.
        ownChangeAt <= invitation.at &&
        members.some((member) => member.userId === invitation.caller)
    );
}

/** How a device joins a call. */
export interface JoinOptions {
    microphone: boolean;
    camera: boolean;
    /** The invitation that the first participant sends. By default, only a direct call rings. */
    announce?: "ring" | "notification" | "none";
}

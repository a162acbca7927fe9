/** Reads calls from the rooms of the SDK. */
import { EventTimeline, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import {
    CALL_DECLINE,
    CALL_MEMBER,
    CALL_NOTIFICATION,
    declinedInvitation,
    parseCallMember,
    parseInvitation,
    STICKY_CALL_MEMBER,
    type CallEvent,
    type CallInvitation,
    type CallMember,
} from "../../model/calls.ts";
import { serverNow } from "../serverTime.ts";
import { logged } from "../../model/failureLog.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

/** Invitations are searched for in the sticky events, and in this many recent events. */
const EVENTS_MAX = 100;

const TYPES = new Set([CALL_MEMBER, STICKY_CALL_MEMBER, CALL_NOTIFICATION, CALL_DECLINE]);

export const isCallEvent = (event: MatrixEvent): boolean => TYPES.has(event.getType());

export function toCallEvent(event: MatrixEvent): CallEvent {
    return {
        id: event.getId() ?? "",
        type: event.getType(),
        sender: event.getSender() ?? "",
        at: event.getTs(),
        content: event.getContent(),
        stickyMs: event.unstableStickyInfo?.duration_ms,
    };
}

function memberEvents(room: Room): MatrixEvent[] {
    const state = room.getLiveTimeline().getState(EventTimeline.FORWARDS)?.getStateEvents(CALL_MEMBER) ?? [];
    return [
        ...state,
        ...[...room._unstable_getStickyEvents()].filter((event) => event.getType() === STICKY_CALL_MEMBER),
    ];
}

/** The devices that take part in the call of a room, those that joined first at the beginning. */
export function callMembers(room: Room): CallMember[] {
    const now = serverNow();
    const ofUnknown = isLargeRoom(room) && !room.membersLoaded() ? "join" : "leave";
    return memberEvents(room)
        .map((event) => parseCallMember(toCallEvent(event)))
        .filter((one): one is CallMember => one !== null && one.until > now)
        .filter(({ userId }) => (room.getMember(userId)?.membership ?? ofUnknown) === "join")
        .sort((a, b) => a.since - b.since);
}

/** When a device of this user last joined or left a call of the room. */
export function ownChangeAt(room: Room, me: string): number {
    const own = memberEvents(room).filter((event) => event.getSender() === me);
    return Math.max(0, ...own.map((event) => event.getTs()));
}

/** The latest invitation to a call of the room, and the invitations that this user has declined. */
export async function readInvitations(
    client: MatrixClient,
    room: Room,
): Promise<{ latest: CallInvitation | null; declined: ReadonlySet<string> }> {
    const declined = new Set<string>();
    let latest: CallInvitation | null = null;
    const events = [...room._unstable_getStickyEvents(), ...room.getLiveTimeline().getEvents().slice(-EVENTS_MAX)];
    for (const event of events.sort((a, b) => a.getTs() - b.getTs())) {
        if (event.isEncrypted()) await client.decryptEventIfNeeded(event).catch(logged("callEvents"));
        if (event.isRedacted()) continue;
        const one = toCallEvent(event);
        latest = parseInvitation(one) ?? latest;
        const refused = one.sender === client.getSafeUserId() ? declinedInvitation(one) : null;
        if (refused) declined.add(refused);
    }
    return { latest, declined };
}

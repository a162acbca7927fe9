/**
 * Distinguishes hanging up from a lost connection.
 *
 * Each participant schedules the event that ends their membership, and the server sends it when their signs of life stop.
 * The SDK hangs up by sending the same event early, so both would look alike. In a direct call, the scheduled event
 * therefore names its reason, and hanging up sends an empty one.
 */
import { EventTimeline, EventType, type MatrixClient, type Room } from "matrix-js-sdk";
import type { CallMember } from "../../model/calls.ts";
import { logged } from "../../model/failureLog.ts";

const LOST_CONNECTION = "m.lost_connection";
const MEMBER = EventType.GroupCallMemberPrefix;

/** The state key that the SDK uses. */
const stateKeyOf = (userId: string, deviceId: string | null): string => `_${userId}_${deviceId}_m.call`;

export async function sendHangUp(sdk: MatrixClient, roomId: string): Promise<void> {
    await sdk.sendStateEvent(roomId, MEMBER, {}, stateKeyOf(sdk.getSafeUserId(), sdk.getDeviceId()));
}

/** Returns the client for the SDK's session of a direct call. */
export function withLeaveReasons(sdk: MatrixClient, roomId: string): MatrixClient {
    const overrides: Partial<MatrixClient> = {
        _unstable_sendDelayedStateEvent: (room, delay, type, _content, key) =>
            sdk._unstable_sendDelayedStateEvent(room, delay, type, { leave_reason: LOST_CONNECTION } as never, key),

        _unstable_sendScheduledDelayedEvent: async (delayId) => {
            await sendHangUp(sdk, roomId);
            return sdk._unstable_cancelScheduledDelayedEvent(delayId).catch(logged("leaving", {}));
        },
    };

    return new Proxy(sdk, {
        get(target, name: keyof MatrixClient) {
            const value: unknown = overrides[name] ?? target[name];
            return typeof value === "function" ? value.bind(target) : value;
        },
    });
}

/** Whether a former participant has disappeared without hanging up, and could come back. */
export function hasTimedOut(room: Room, { userId, deviceId }: CallMember): boolean {
    const state = room.getLiveTimeline().getState(EventTimeline.FORWARDS);
    const content = state?.getStateEvents(MEMBER, stateKeyOf(userId, deviceId))?.getContent();

    return content?.leave_reason === LOST_CONNECTION && room.getMember(userId)?.membership === "join";
}

/** Sends the scheduled event at once, even while the page is being closed. */
export function sendScheduledLeave(sdk: MatrixClient, delayId: string): void {
    const path = "/_matrix/client/unstable/org.matrix.msc4140/delayed_events";

    navigator.sendBeacon(`${sdk.baseUrl}${path}/${encodeURIComponent(delayId)}/send`);
}

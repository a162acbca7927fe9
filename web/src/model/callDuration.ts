/** How long calls took. The timeline needs this at the start, and nothing else about calls. Pure. */

/** The state event of a participant. Specification: MSC4143, in the version that Element Call uses. */
export const CALL_MEMBER = "org.matrix.msc3401.call.member";
/** Invites people to a call. Specification: MSC4075. */
export const CALL_NOTIFICATION = "org.matrix.msc4075.rtc.notification";

interface RoomEvent {
    getId(): string | undefined;
    getType(): string;
    getStateKey(): string | undefined;
    getSender(): string | undefined;
    getTs(): number;
    getContent(): { device_id?: unknown; membership?: unknown };
}

/** By the id of its invitation: the time from the second participant until the last has left. */
export function callDurations(events: readonly RoomEvent[]): Map<string | undefined, number> {
    const durations = new Map<string | undefined, number>();
    const devices = new Map<string | undefined, string | undefined>();
    let call: { id?: string; since?: number } = {};
    for (const event of events) {
        const [type, key, { device_id, membership }] = [event.getType(), event.getStateKey(), event.getContent()];
        if (type === CALL_NOTIFICATION) call.id = event.getId();
        if (key === undefined) continue;
        if (type === CALL_MEMBER && device_id) devices.set(key, event.getSender());
        else if (type === CALL_MEMBER) devices.delete(key);
        // Somebody who is removed from the room can no longer leave the call.
        for (const [device, user] of devices)
            if (user === key && membership && membership !== "join") devices.delete(device);
        if (devices.size > 1) call.since ??= event.getTs();
        if (devices.size > 0) continue;
        if (call.id && call.since) durations.set(call.id, event.getTs() - call.since);
        call = {};
    }
    return durations;
}

/**
 * Messages with priority: those that mention the whole room (`m.mentions` with `room`), and those with the mark
 * `io.alphorn.priority`. Both only count if the sender may notify everybody (power level `notifications.room`).
 */
import type { MatrixEvent, Room } from "matrix-js-sdk";
import { urgencyOf } from "../../model/compose.ts";
import { ACKNOWLEDGEMENT } from "../../model/reactions.ts";
import type { CriticalMessage } from "../../model/roomSummary.ts";
import type { Priority } from "../../model/timeline.ts";
import { serverNow } from "../serverTime.ts";
import { latestEvents } from "./latestEvents.ts";
import { presentForm } from "./presentForm.ts";
import type { ReactionIndex } from "./reactionIndex.ts";

/** An edit that cannot be read does not make a message less urgent. */
function markedContent(room: Room, event: MatrixEvent): Record<string, unknown> {
    const form = presentForm(room, event);

    return form.state === "readable" ? form.content : form.edit ? event.getOriginalContent() : {};
}

export function priorityOf(room: Room, event: MatrixEvent): Priority | null {
    const sender = event.getSender();
    if (!sender || room.client.isUserIgnored(sender)) return null;
    const content = markedContent(room, event);
    const everybody = (content["m.mentions"] as { room?: unknown } | null | undefined)?.room === true;
    const priority = urgencyOf(content) ?? (everybody ? "everybody" : null);
    return priority && room.currentState.mayTriggerNotifOfType("room", sender) ? priority : null;
}

/** The mark alone, without checking the sender's permission. */
export function hasPriorityMark(room: Room, event: MatrixEvent): boolean {
    return urgencyOf(markedContent(room, event)) !== null;
}

const SEARCHED_EVENTS_MAX = 1_000;
/** Older ones no longer appear above every page. */
const CRITICAL_MAX_AGE_MS = 24 * 3600 * 1000;

/** The newest critical message of others that this user has not confirmed. `reactions` adds those that `events` omit. */
export function unconfirmedCritical(
    room: Room,
    events: readonly { event: MatrixEvent }[],
    reactions?: ReactionIndex,
): CriticalMessage | null {
    const me = room.myUserId;
    const confirmed = new Set<unknown>();
    for (const { event } of latestEvents(events, SEARCHED_EVENTS_MAX)) {
        if (serverNow() - event.getTs() > CRITICAL_MAX_AGE_MS) return null;
        const relation = event.getRelation() as { event_id?: unknown; key?: unknown } | null;
        const own = event.getSender() === me;
        // A relation is readable without the key.
        if (own && relation?.key === ACKNOWLEDGEMENT) confirmed.add(relation.event_id);
        const id = event.getId();
        if (own || !id || confirmed.has(id) || priorityOf(room, event) !== "critical") continue;
        if (reactions?.reactionsOf(id, me, new Set(), []).some(({ key, mine }) => key === ACKNOWLEDGEMENT && mine))
            continue;

        return { eventId: id };
    }
    return null;
}

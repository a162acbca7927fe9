import type { MatrixEvent } from "matrix-js-sdk";
import { HISTORY_SHARED } from "../../model/keyRepair.ts";

/** Bounds the search, however many minor events there are. */
const SEARCHED_MAX = 10_000;

export const isReaction = (event: MatrixEvent): boolean => event.getType() === "m.reaction";

/** Each member of a crowd can cause one of these after a message. */
export const isMinor = (event: MatrixEvent): boolean => isReaction(event) || event.getType() === HISTORY_SHARED;

/** The last `count` events, newest first. Minor ones are included but not counted, or a crowd would bury each message. */
export function* latestEvents<E extends { event: MatrixEvent }>(events: readonly E[], count: number): Generator<E> {
    const first = Math.max(0, events.length - SEARCHED_MAX);

    for (let index = events.length - 1, left = count; index >= first && left > 0; index--) {
        const held = events[index]!;
        if (!isMinor(held.event)) left--;
        yield held;
    }
}

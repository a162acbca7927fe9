import type { MatrixEvent } from "matrix-js-sdk";

/** Bounds the search, however many reactions there are. */
const SEARCHED_MAX = 10_000;

export const isReaction = (event: MatrixEvent): boolean => event.getType() === "m.reaction";

/** The last `count` events, newest first. Reactions are included but not counted, or a crowd would bury each message. */
export function* latestEvents(events: readonly MatrixEvent[], count: number): Generator<MatrixEvent> {
    const first = Math.max(0, events.length - SEARCHED_MAX);

    for (let index = events.length - 1, left = count; index >= first && left > 0; index--) {
        const event = events[index]!;
        if (!isReaction(event)) left--;
        yield event;
    }
}

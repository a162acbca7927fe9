/** Keeps sticky events (MSC4354) when the page is loaded again. */
import type { IStickyEvent, ISyncResponse } from "matrix-js-sdk";

/**
 * Copies the sticky events of timelines to their own section, which the SDK stores until they expire. It stores only the
 * end of a timeline, and the server does not repeat them: participants of calls would be missing.
 */
export function keepStickyEvents(response: ISyncResponse): void {
    for (const room of Object.values(response.rooms?.join ?? {})) {
        const events = (room.timeline?.events ?? []).filter((event) => "msc4354_sticky" in event) as IStickyEvent[];
        if (events.length > 0) room.msc4354_sticky = { events: [...(room.msc4354_sticky?.events ?? []), ...events] };
    }
}

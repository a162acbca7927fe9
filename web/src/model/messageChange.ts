/** What can happen to a message after it has arrived. Whatever stores text has to follow these. */

/** An event as the server sent it. */
export type RawEvent = Record<string, unknown>;

/** A change can be reported more than once, and also for a message that the page has not loaded. */
export type MessageChange =
    /** If the message is not loaded, the listener has to check that the edit is its author's, and later than the one it has. */
    | { kind: "edited"; roomId: string; eventId: string; edit: RawEvent }
    /** Deleted or erased. The event can also be an edit or a reaction. */
    | { kind: "deleted"; roomId: string; eventId: string; deletion: RawEvent | null }
    /** All events of the room with an earlier time, other than state events. */
    | { kind: "expired"; roomId: string; before: number }
    /** A gap had too many changes to list, so nothing that is stored of the room can be trusted. */
    | { kind: "missed"; roomId: string };

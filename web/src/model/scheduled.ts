/** Messages that the server sends later (MSC4140). Pure. */
import type { Content } from "./compose.ts";

export const DELAYED_API = "/_matrix/client/unstable/org.matrix.msc4140";

/** The longest delay that the server accepts. */
export const DELAY_MS_MAX = 7 * 24 * 3600 * 1000;

export interface DelayedEvent {
    id: string;
    roomId: string;
    type: string;
    content: Content;
    sendAt: number;
    /** The Matrix error, if the server could not send it. */
    error: Content | null;
}

/** Reads the server's list: only messages, not the events of calls. The next one comes first. */
export function parseDelayedEvents(answer: unknown): DelayedEvent[] {
    const { delayed_events: waiting, "io.alphorn.failed": failed } = (answer ?? {}) as Content;
    return [waiting, failed]
        .flatMap((list) => (Array.isArray(list) ? list : []))
        .flatMap((one: Record<string, unknown> | null) => {
            const { delay_id: id, room_id: roomId, type, state_key: stateKey, content } = one ?? {};
            const [since, delay] = [one?.scheduled_at ?? one?.running_since, one?.delay_ms ?? one?.delay];
            const valid =
                typeof id === "string" &&
                typeof roomId === "string" &&
                (type === "m.room.message" || type === "m.room.encrypted") &&
                stateKey === undefined &&
                typeof since === "number" &&
                typeof delay === "number" &&
                typeof content === "object" &&
                content !== null;
            const error = typeof one?.error === "object" ? (one.error as Content | null) : null;
            return valid ? [{ id, roomId, type, content: content as Content, sendAt: since + delay, error }] : [];
        })
        .sort((a, b) => a.sendAt - b.sendAt);
}

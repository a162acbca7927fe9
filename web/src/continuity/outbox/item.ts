/** An event in the outbox. */

export type Content = Record<string, unknown>;

/**
 * waiting: not sent, or the result is unknown. sending: a request is running. sent: a node has stored it, but it is not
 * in the timeline yet. refused: the server refused it permanently. withdrawn: the user cancelled it after it may have
 * been sent; if it appears in a timeline, it is redacted.
 */
export type OutboxState = "waiting" | "sending" | "sent" | "refused" | "withdrawn";

export interface OutboxItem {
    txnId: string;
    /** The events of a room are sent in this order. */
    order: number;
    roomId: string;
    type: string;
    content: Content;
    /** Files that are uploaded before the event is sent. */
    attachments: readonly Attachment[];
    state: OutboxState;
    /** In server time. */
    createdAt: number;
    eventId: string | null;
    refusal: { errcode: string; reason: string } | null;
    /** It has been sent at least once: a node may have stored it. */
    tried: boolean;
    /** It is stored on the device. If not, the device is full, and closing the page loses it. */
    persisted: boolean;
    /** Of the upload, from 0 to 1. */
    progress: number | null;
}

/** The events of a lane go one after the other. Uploads have their own, so that they hold up no text. */
export const laneOf = (item: OutboxItem): string => (item.attachments.length > 0 ? UPLOAD_LANE : "") + item.roomId;
export const UPLOAD_LANE = "upload ";

export interface Attachment {
    part: string;
    name: string;
    type: string;
    size: number;
    /** The key and counter, so that every attempt encrypts to the same bytes, and can continue the last one. */
    secret?: number[];
}

/** A file of a message. `part`: "file" for the file itself, "thumbnail" for its preview. */
export interface AttachedFile {
    part: string;
    name: string;
    blob: Blob;
}

/** A part without bytes. It stands for the files that the content refers to, which the server copies. */
export const COPIED_FILES = "copies";

/** An event that is added to the outbox. */
export interface Draft {
    roomId: string;
    type: string;
    content: Content;
    attachments?: readonly AttachedFile[];
}

/** The server has refused the event permanently. */
export class RejectedError extends Error {
    override name = "Refused";
    constructor(
        readonly errcode: string,
        readonly reason: string,
    ) {
        super(`${errcode}: ${reason}`);
    }
}

/** The server asks the client to wait. */
export class RetryLaterError extends Error {
    override name = "Later";
    constructor(readonly afterMs: number) {
        super("later");
    }
}

/** Sends events. The client layer implements it with the SDK. */
export interface Transport {
    /**
     * Sends an event and returns its id. Throws `RejectedError`, `RetryLaterError`, or any other error if the result is
     * unknown.
     */
    send(item: { roomId: string; type: string; content: Content; txnId: string }): Promise<string>;
    /** Uploads files, encrypted in encrypted rooms, and returns the content with their addresses. */
    upload(
        item: Pick<OutboxItem, "roomId" | "content" | "txnId" | "attachments">,
        files: readonly AttachedFile[],
        progress: (done: number) => void,
        signal?: AbortSignal,
    ): Promise<Content>;
    redact(roomId: string, eventId: string, txnId: string): Promise<void>;
}

/** Refers to an event that is still in the outbox. It is replaced by the real id before sending. */
export const pendingEventId = (txnId: string): string => `~waiting:${txnId}`;

/** Replaces ids of pending events by the real ones. Returns null if one is not known yet. */
export function resolvePendingIds(content: Content, eventIdOf: (txnId: string) => string | null): Content | null {
    let missing = false;
    const walk = (value: unknown): unknown => {
        if (Array.isArray(value)) return value.map(walk);
        if (value && typeof value === "object") {
            return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, walk(inner)]));
        }
        return value;
    };
    const fill = (holder: unknown): void => {
        if (!holder || typeof holder !== "object") return;
        const named = holder as Record<string, unknown>;
        for (const key of ["event_id", "redacts"]) {
            const id = named[key];
            if (typeof id !== "string" || !id.startsWith("~waiting:")) continue;
            const real = eventIdOf(id.slice("~waiting:".length));
            if (real) named[key] = real;
            else missing = true;
        }
    };
    const copy = walk(content) as Content;
    const relation = copy["m.relates_to"] as Record<string, unknown> | undefined;
    fill(copy);
    fill(relation);
    fill(relation?.["m.in_reply_to"]);
    return missing ? null : copy;
}

/** An event in the outbox. */

export type Content = Record<string, unknown>;

/**
 * waiting: not sent, or the result is unknown. sending: a request is running. sent: a node has stored it, but it is not
 * in the timeline yet. refused: the server refused it permanently. withdrawn: the user took it back after it may have
 * been sent; if the server has it, the item becomes its deletion.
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
    /** Nothing is done before this time: a deletion can still be undone, a withdrawn event is looked for again. */
    notBefore?: number;
    /** The server is asked to send it at this time. */
    sendAt?: number;
    eventId: string | null;
    refusal: { errcode: string; reason: string } | null;
    /** It has been sent at least once: a node may have stored it. */
    tried: boolean;
    /** It is stored on the device. If not, the device is full, and closing the page loses it. */
    persisted: boolean;
    /** Of the upload, from 0 to 1. */
    progress: number | null;
    /** An attempt of this page has had no result. */
    hasFailed?: boolean;
    /** Counts the changes of the stored record, so that no tab overwrites those of another. */
    revision: number;
}

export const DELETION = "m.room.redaction";

export const isUnsent = ({ state }: OutboxItem): boolean => state === "waiting" || state === "sending";

/** The user has deleted or taken back something that others may still be able to read. */
export const isOpenDeletion = (item: OutboxItem): boolean =>
    item.state === "withdrawn" ? !item.notBefore : item.type === DELETION && isUnsent(item);

export interface Attachment {
    part: string;
    name: string;
    type: string;
    size: number;
    /** The key and counter, so that every attempt encrypts to the same bytes, and can continue the last one. */
    secret?: number[];
    /** A photo or video that the user sends with its metadata. */
    isOriginal?: boolean;
}

/** A file of a message. `part`: "file" for the file itself, "thumbnail" for its preview. */
export interface AttachedFile {
    part: string;
    name: string;
    blob: Blob;
    isOriginal?: boolean;
}

/** A part without bytes. It stands for the files that the content refers to, which the server copies. */
export const COPIED_FILES = "copies";

/** An event that is added to the outbox. */
export interface NewEvent {
    roomId: string;
    type: string;
    content: Content;
    attachments?: readonly AttachedFile[];
    /** When the user pressed Send, if preparing the event took a while. */
    createdAt?: number;
    /** For this long, it is stored but not sent. */
    holdMs?: number;
    sendAt?: number;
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
     * Sends or schedules an event, and returns its id. Throws `RejectedError`, `RetryLaterError`, or any other error if
     * the result is unknown.
     */
    send(
        item: Pick<OutboxItem, "roomId" | "type" | "content" | "txnId" | "sendAt">,
        signal?: AbortSignal,
    ): Promise<string>;
    /** Uploads files, encrypted in encrypted rooms, and returns the content with their addresses. */
    upload(
        item: Pick<OutboxItem, "roomId" | "content" | "txnId" | "attachments">,
        files: readonly AttachedFile[],
        progress: (done: number) => void,
        signal?: AbortSignal,
    ): Promise<Content>;
    /** Returns the id of the event that an earlier attempt has left in the room, or null. Cancels a scheduled one. */
    recall(item: Pick<OutboxItem, "roomId" | "txnId" | "createdAt" | "sendAt">): Promise<string | null>;
}

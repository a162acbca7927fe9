/** What the outbox tells readers about the place and time at which a message was written. Pure. */

type Content = Record<string, unknown>;

/** Names a message before it has an event id. Files and scheduled messages have it. */
export const OUTBOX_ID = "io.alphorn.outbox_id";
/** The outbox ids of the files that were written before this message, and arrive after it. */
const EARLIER_FILES = "io.alphorn.earlier_files";
/** When the message was written, if it left much later. */
const WRITTEN_AT = "io.alphorn.written_ts";

const LATE_AFTER_MS = 60_000;
const EARLIER_FILES_MAX = 10;
const ID_LENGTH_MAX = 64;

export interface SendingMarks {
    id?: string;
    earlierFiles?: readonly string[];
    writtenAt?: number;
}

export function withSendingMarks(
    content: Content,
    { id, earlierFiles = [], written }: Omit<SendingMarks, "writtenAt"> & { written?: { at: number; lateMs: number } },
): Content {
    return {
        ...content,
        ...(id && { [OUTBOX_ID]: id }),
        ...(earlierFiles.length > 0 && { [EARLIER_FILES]: earlierFiles.slice(0, EARLIER_FILES_MAX) }),
        // The server takes no fractions.
        ...(written && written.lateMs > LATE_AFTER_MS && { [WRITTEN_AT]: Math.round(written.at) }),
    };
}

/** For a copy of the message. */
export function withoutSendingMarks(content: Content): Content {
    const { [OUTBOX_ID]: _id, [EARLIER_FILES]: _files, [WRITTEN_AT]: _time, ...rest } = content;
    return rest;
}

const isId = (value: unknown): value is string => typeof value === "string" && value.length <= ID_LENGTH_MAX;

/** The valid marks of a message that the server accepted at `sentAt`; undefined if it has none. */
export function sendingMarksOf(content: Content, sentAt: number): SendingMarks | undefined {
    const { [OUTBOX_ID]: id, [EARLIER_FILES]: files, [WRITTEN_AT]: time } = content;
    const earlierFiles = Array.isArray(files) ? files.slice(0, EARLIER_FILES_MAX).filter(isId) : [];

    const marks = {
        ...(isId(id) && { id }),
        ...(earlierFiles.length > 0 && { earlierFiles }),
        ...(typeof time === "number" && time > 0 && time < sentAt && { writtenAt: time }),
    };
    return Object.keys(marks).length > 0 ? marks : undefined;
}

interface Relation {
    rel_type?: string;
    event_id?: string;
    is_falling_back?: boolean;
    "m.in_reply_to"?: { event_id?: string };
}

/** The thread that a message of this user is in, the message that it answers, and the one that it edits. */
export function relationsOf(content: Content): Record<"thread" | "replyTo" | "edits", string | null> {
    const relation = (content["m.relates_to"] ?? {}) as Relation;
    const target = (type: string) => (relation.rel_type === type ? (relation.event_id ?? null) : null);

    return {
        thread: target("m.thread"),
        replyTo: relation.is_falling_back ? null : (relation["m.in_reply_to"]?.event_id ?? null),
        edits: target("m.replace"),
    };
}

/** The event has a row of its own, unlike edits, deletions, reactions and votes. */
export function isConversation({ type, content }: { type: string; content: Content }): boolean {
    return /^m\.(room\.message|sticker)$|\.poll\.start$/.test(type) && relationsOf(content).edits === null;
}

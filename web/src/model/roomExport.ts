/** What an export of a room contains, its name, and its form as JSON. Pure. */
import { cleanName } from "./names.ts";
import type { Tally } from "./poll.ts";
import type { MessageItem, StateEventItem } from "./timeline.ts";

type Essentials = "kind" | "eventId" | "sender" | "at" | "content" | "edited" | "replyTo" | "threadRoot" | "priority";

/** A message of the timeline. In a person file, it lacks what others have added. */
export type ExportedMessage = Pick<MessageItem, Essentials> & Partial<MessageItem>;

export interface ExportMeta {
    roomId: string;
    roomName: string;
    topic: string;
    exportedAt: number;
    exportedBy: string;
}

export interface ExportedRoom {
    meta: ExportMeta;
    /** Oldest first. */
    items: readonly (ExportedMessage | StateEventItem)[];
    /** False if the room has more messages than one export can contain. */
    isComplete: boolean;
    /** The messages before the period to which items reply, by event id. */
    earlier: ReadonlyMap<string, ExportedMessage>;
    /** The votes of polls, by event id. A poll that hides its results has no counts until it ends. */
    tallies: ReadonlyMap<string, Tally>;
    /** Null for somebody who has never been a member. */
    nameOf: (userId: string) => string | null;
}

/** A file name that is valid on all systems. */
export function exportFileName(roomName: string, exportedAt: number, ending: "html" | "json"): string {
    const safe = cleanName(roomName, "room")
        .replace(/[^\p{L}\p{N} _-]+/gu, " ")
        .trim()
        .replace(/\s+/g, "-")
        .slice(0, 60);
    return `${safe || "room"}-${new Date(exportedAt).toISOString().slice(0, 10)}.${ending}`;
}

/** Returns the file in parts, because a long room may exceed the maximum length of a string. */
export function exportJson(
    { meta, isComplete }: Pick<ExportedRoom, "meta" | "isComplete">,
    events: readonly unknown[],
): string[] {
    const head = JSON.stringify({
        room_id: meta.roomId,
        name: meta.roomName,
        topic: meta.topic,
        exported_at: new Date(meta.exportedAt).toISOString(),
        exported_by: meta.exportedBy,
        complete: isComplete,
    });
    const pieces = [`${head.slice(0, -1)},"events":[\n`];
    for (const [index, event] of events.entries())
        pieces.push(`${JSON.stringify(event)}${index < events.length - 1 ? "," : ""}\n`);
    pieces.push("]}\n");
    return pieces;
}

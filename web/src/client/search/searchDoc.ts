/** What the search knows of a message. */
import { plainText } from "../../model/plainText.ts";
import { pollOf } from "../../model/poll.ts";
import type { HitKind, SearchDoc } from "../../model/search.ts";
import type { MessageContent, MessageItem } from "../../model/timeline.ts";

const KINDS = { image: "picture", video: "picture", audio: "voice", voice: "voice", file: "file" } as const;

function wordsOf(content: MessageContent): { text: string; kind: HitKind } {
    if (content.type === "text") return { text: plainText(content.body, content.html), kind: "text" };
    if (content.type === "location") return { text: content.body, kind: "text" };
    if (content.type === "poll") return { text: pollOf(content.raw)?.question ?? "", kind: "poll" };
    if (!("caption" in content)) return { text: "", kind: "text" };

    const caption = content.caption && plainText(content.caption, content.captionHtml);
    return { text: [caption, content.file.name].filter(Boolean).join("\n"), kind: KINDS[content.type] };
}

/** Null for a deleted message, and for one from before the user had joined, whose key is not missing. */
export function searchDocOf(room: string, { eventId, sender, at, edit, content }: MessageItem): SearchDoc | null {
    const isLocked = content.type === "locked";
    if (!eventId || content.type === "deleted" || (isLocked && content.reason === "before-joining")) return null;

    const about = { id: eventId, room, sender: sender.id, at, edit: edit?.at ?? 0, editId: edit?.id };

    return { ...about, ...wordsOf(content), lacks: isLocked && content.reason !== "invalid" ? "key" : undefined };
}

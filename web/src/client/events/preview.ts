/** A message on one line, for the room list and for notifications. */
import { cleanName, localpart } from "../../model/names.ts";
import type { Preview } from "../../model/roomSummary.ts";
import { singleLine, type MessageItem } from "../../model/timeline.ts";

const TEXT_MAX = 160;

export function previewOf({ content, own, sender: { id, name } }: MessageItem): Preview {
    const about = { sender: cleanName(name, localpart(id)).split(" ")[0] ?? "", own };
    if (content.type !== "text" && content.type !== "unknown") return { kind: content.type, ...about };

    const line = content.type === "text" ? singleLine(content.summary ?? content.body, content.html) : "";

    return { kind: "text", ...about, text: cleanName(line.slice(0, TEXT_MAX), "…") };
}

/**
 * Older clients quote the original message in replies, after its author's user id. Other lines that start with ">"
 * belong to the text.
 */
export function withoutReplyFallback(body: string): string {
    if (!/^> (\* )?<@[^>\s]+>/.test(body)) return body;
    const end = body.indexOf("\n\n");
    return end === -1 ? body : body.slice(end + 2);
}

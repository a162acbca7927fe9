/** A message on one line, for the room list and for notifications. */
import { cleanName, localpart } from "../../model/names.ts";
import type { Preview } from "../../model/roomSummary.ts";
import { singleLine, type MessageItem } from "../../model/timeline.ts";

const TEXT_MAX = 160;

export function previewOf({ content, own, sender: { id, name } }: MessageItem): Preview {
    const about = { sender: cleanName(name, localpart(id)).split(" ")[0] ?? "", own };
    if (content.type !== "text" && content.type !== "unknown") return { kind: content.type, ...about };

    const line = content.type === "text" ? singleLine(content.summary ?? content.body, content.html, TEXT_MAX) : "";

    return { kind: "text", ...about, text: line || "…" };
}

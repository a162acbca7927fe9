/**
 * A forwarded message is a quotation in the forwarder's own message. So every client, notification and archive shows who
 * is quoted, and nothing suggests that the author has signed it.
 */
import DOMPurify from "dompurify";
import type { Content } from "../../model/compose.ts";
import { escapeHtml } from "../../model/markdown.ts";
import { CONTENT_BYTES_MAX, jsonBytes } from "../../model/splitText.ts";
import { APPROVAL_FIELD, type MessageContent } from "../../model/timeline.ts";

interface Copy {
    type: string;
    content: Content;
}

/** The events for one message. Stickers, locations and the longest texts follow their heading as they are. */
export function quoted(copy: Copy, shown: MessageContent, heading: string): Copy[] {
    const { [APPROVAL_FIELD]: _request, ...original } = copy.content;
    const quote = (body: string | null, html: string | null): Content => {
        // Parsed, so that the author's markup cannot close the quotation.
        const inner = html
            ? DOMPurify.sanitize(html.replace(/<mx-reply>[\s\S]*?<\/mx-reply>/gi, ""))
            : escapeHtml(body ?? "")
                  .replaceAll("\n", "<br>")
                  .replace(/ (?= )/g, "&nbsp;");
        return {
            body: body ? `${heading}\n${body.replace(/^/gm, "> ")}` : heading,
            format: "org.matrix.custom.html",
            formatted_body: `<p><em>${escapeHtml(heading)}</em></p>${inner && `<blockquote>${inner}</blockquote>`}`,
        };
    };
    let content: Content | null = null;
    if (shown.type === "text") content = { ...original, msgtype: "m.text", ...quote(shown.body, shown.html) };
    if ("caption" in shown)
        content = { ...original, filename: shown.file.name, ...quote(shown.caption, shown.captionHtml) };
    if (content && jsonBytes(content) <= CONTENT_BYTES_MAX) return [{ ...copy, content }];
    return [
        { type: "m.room.message", content: { msgtype: "m.text", "m.mentions": {}, ...quote(null, null) } },
        { ...copy, content: original },
    ];
}

/** The text of a message's content on one line, for previews and notifications, also in the service worker. Pure. */
import { APPROVAL_FIELD, singleLine } from "./timeline.ts";

/**
 * Older clients quote the original message in replies, after its author's user id. Other lines that start with ">"
 * belong to the text.
 */
export function withoutReplyFallback(body: string): string {
    if (!/^> (\* )?<@[^>\s]+>/.test(body)) return body;
    const end = body.indexOf("\n\n");
    return end === -1 ? body : body.slice(end + 2);
}

/** Empty if the content has no text. Its sender controls every field. */
export function messageLine(content: Record<string, unknown>, most?: number): string {
    // A request for approval ends with a link for other clients.
    const words = (content[APPROVAL_FIELD] as { text?: unknown } | null | undefined)?.text ?? content.body;
    return typeof words === "string" ? singleLine(withoutReplyFallback(words), content.formatted_body, most) : "";
}

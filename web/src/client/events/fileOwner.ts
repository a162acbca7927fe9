/** Tells the files of a message which message they belong to. Those of an encrypted one are known only after decryption. */
import type { MatrixEvent } from "matrix-js-sdk";
import type { FileOwner } from "../../model/fileOwner.ts";
import type { MessageContent } from "../../model/timeline.ts";

/** `edit` is the one whose content this is. */
export function withFileOwner(
    content: MessageContent,
    roomId: string,
    event: MatrixEvent,
    edit: MatrixEvent | null,
): MessageContent {
    const owner = (): FileOwner => ({
        roomId,
        eventId: event.getId() ?? "",
        sender: event.getSender() ?? "",
        at: event.getTs(),
        edit: edit && { id: edit.getId() ?? "", at: edit.getTs() },
    });

    if ("file" in content) return { ...content, file: { ...content.file, owner: owner() } };
    if (content.type !== "text" || !content.previews) return content;

    const previews = content.previews.map((one) => ({ ...one, image: one.image && { ...one.image, owner: owner() } }));
    return { ...content, previews };
}

/** Sends each file as a message. A single file has the text as its caption. */
import type { AlphornClient } from "../../client/client.ts";
import {
    priorityContent,
    messageContent,
    relationContent,
    type Mention,
    type ReplyTo,
    type Urgency,
} from "../../model/compose.ts";
import { fileContent, safeFileName, type PreparedFile } from "../../model/files.ts";
import type { Attachment } from "../../client/messages/drafts.ts";
import { prepareFile } from "./prepareFile.ts";

const CAPTION_MAX = 3_000;

export interface FileMessageOptions {
    roomId: string;
    threadId: string | null;
    mentions: readonly Mention[];
    reply: ReplyTo | null;
    urgency: Urgency | null;
}

/** Removes from `left` what is in the outbox. */
export async function sendFiles(
    client: AlphornClient,
    left: { text: string; files: Attachment[] },
    { roomId, threadId, mentions, reply, urgency }: FileMessageOptions,
): Promise<void> {
    let first = { reply, urgency };
    const sent = (): void => {
        left.text = "";
        first = { reply: null, urgency: null };
    };
    // The file's own data also needs space in the event, and urgent words must not wait for an upload.
    if (left.text !== "" && (left.files.length > 1 || left.text.length > CAPTION_MAX || urgency)) {
        await client.messages.sendText(roomId, { text: left.text, mentions, thread: threadId, ...first });
        sent();
    }
    for (const { file, keepMetadata } of [...left.files]) {
        // Fails for a folder, and for a file that was changed or removed after it was chosen.
        await file.slice(0, 1).arrayBuffer();
        const ready = await prepareFile(file, keepMetadata);
        const caption = left.text ? messageContent({ text: left.text, mentions, me: client.session.userId }) : null;
        await sendFile(client, { roomId, threadId, ...first }, ready.blob, file.name, ready, ready.thumbnail, caption);
        left.files.shift();
        sent();
    }
}

export async function sendFile(
    client: AlphornClient,
    place: { roomId: string; threadId: string | null; reply: ReplyTo | null; urgency: Urgency | null },
    blob: Blob,
    name: string,
    prepared: PreparedFile,
    thumbnail: Blob | null,
    caption: Record<string, unknown> | null,
): Promise<void> {
    const safe = safeFileName(name);
    const content = {
        ...fileContent(safe, prepared, caption),
        ...priorityContent(place.urgency),
        ...relationContent(place.reply, client.messages.threadPosition(place.roomId, place.threadId)),
    };
    await client.messages.sendFile(place.roomId, content, { name: safe, blob, thumbnail });
}

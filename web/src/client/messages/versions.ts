/** The versions of an edited message. */
import { RelationType, type MatrixClient } from "matrix-js-sdk";
import type { MessageContent } from "../../model/timeline.ts";
import { messageContent } from "../events/eventToItem.ts";

const EDITS_MAX = 100;

export interface Versions {
    /** The newest first. `content` is null if this device cannot decrypt it. */
    all: { at: number; content: MessageContent | null; bypassesEncryption: boolean }[];
    isComplete: boolean;
}

export async function fetchVersions(client: MatrixClient, roomId: string, eventId: string): Promise<Versions> {
    const [first, edits] = await Promise.all([
        client.fetchRoomEvent(roomId, eventId),
        client.fetchRelations(roomId, eventId, RelationType.Replace, null, { limit: EDITS_MAX }),
    ]);
    const isEncrypted = client.getRoom(roomId)?.hasEncryptionStateEvent() ?? false;
    const all: Versions["all"] = [];
    for (const raw of [...edits.chunk.filter((edit) => edit.sender === first.sender), first]) {
        const event = client.getEventMapper()({ ...raw, room_id: roomId });
        await client.decryptEventIfNeeded(event);
        const content = raw === first ? event.getOriginalContent() : event.getContent()["m.new_content"];
        if (event.isRedacted()) continue;
        all.push({
            at: event.getTs(),
            content: content && !event.isDecryptionFailure() ? messageContent(content) : null,
            bypassesEncryption: isEncrypted && !event.isEncrypted(),
        });
    }
    return { all, isComplete: !edits.next_batch };
}

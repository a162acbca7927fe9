/**
 * A direct call moves to a new room when somebody is added, so that they see nothing of the chat.
 *
 * The creation of that room names the chat. The partner's device finds this in its invitation, and follows without ringing.
 */
import { EventTimeline, Preset, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { PREFIX, type Schemas } from "../compliance/status.ts";
import { apiPath, request, withFailure } from "../request.ts";

const MOVED_FROM = "io.alphorn.call_moved_from";
const ENCRYPTION = { type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } };
const RESIDENCY = "io.alphorn.residency";

function stateOf(room: Room | null, type: string): MatrixEvent | undefined {
    return room?.getLiveTimeline().getState(EventTimeline.FORWARDS)?.getStateEvents(type, "") ?? undefined;
}

/** Creates an encrypted room with the class and residency of a chat, and invites the newcomer. */
export async function createCallRoom(
    sdk: MatrixClient,
    chatId: string,
    name: string,
    newcomer: string,
): Promise<string> {
    const path = apiPath`/rooms/${chatId}/class`;
    const { class_id } = await request<Schemas["RoomClass"]>(sdk, "GET", path, undefined, undefined, PREFIX);
    const residency = stateOf(sdk.getRoom(chatId), RESIDENCY)?.getContent();

    const { room_id } = await withFailure(() =>
        sdk.createRoom({
            name,
            invite: [newcomer],
            preset: Preset.PrivateChat,
            creation_content: { [MOVED_FROM]: chatId },
            initial_state: [ENCRYPTION, ...(residency ? [{ type: RESIDENCY, state_key: "", content: residency }] : [])],
            ...(class_id ? { "io.alphorn.class": class_id } : {}),
        }),
    );
    return room_id;
}

/** If a room was created for a call: the chat in which that began, and who moved it. */
export function originOf(room: Room | null): { chatId: string; movedBy: string | undefined } | null {
    const creation = stateOf(room, "m.room.create");
    const chatId: unknown = creation?.getContent()[MOVED_FROM];
    return typeof chatId === "string" ? { chatId, movedBy: creation?.getSender() } : null;
}

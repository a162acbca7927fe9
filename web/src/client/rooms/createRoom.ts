import { EventType, Preset, Visibility, type MatrixClient } from "matrix-js-sdk";
import { withFailure } from "../request.ts";
import { SpaceActions } from "./spaces.ts";
import { forAnnouncements, MODERATOR_LEVEL } from "../../model/powerLevels.ts";

const ENCRYPTION = { type: "m.room.encryption", state_key: "", content: { algorithm: "m.megolm.v1.aes-sha2" } };

export type JoinAccess = "invited" | "space" | "anybody";

export interface RoomOptions {
    name: string;
    topic?: string;
    invite: string[];
    encrypted: boolean;
    joinAccess: JoinAccess;
    /** The space to which the room is added. */
    space: string | null;
    isSpace?: boolean;
    forAnnouncements?: boolean;
    /** The id of its class. */
    classId?: string;
}

export async function createRoom(client: MatrixClient, room: RoomOptions): Promise<string> {
    const state: object[] = room.encrypted && !room.isSpace ? [ENCRYPTION] : [];
    if (room.space)
        state.push({
            type: "m.space.parent",
            state_key: room.space,
            content: { via: [client.getDomain()], canonical: true },
        });
    if (room.joinAccess === "space" && room.space) {
        state.push({
            type: "m.room.join_rules",
            state_key: "",
            content: { join_rule: "restricted", allow: [{ type: "m.room_membership", room_id: room.space }] },
        });
    }
    const levels = room.forAnnouncements ? { events_default: MODERATOR_LEVEL } : undefined;
    const open = room.joinAccess === "anybody";
    const { room_id: id } = await withFailure(() =>
        client.createRoom({
            name: room.name,
            topic: room.topic || undefined,
            invite: room.invite,
            preset: open ? Preset.PublicChat : Preset.PrivateChat,
            visibility: open ? Visibility.Public : Visibility.Private,
            creation_content: room.isSpace ? { type: "m.space" } : undefined,
            // In a space only its administrators may send events.
            power_level_content_override: room.isSpace ? { events_default: 100 } : levels,
            initial_state: state as never,
            ...(room.classId ? { "io.alphorn.class": room.classId } : {}),
        }),
    );
    if (room.forAnnouncements) await withFailure(() => allowReactions(client, id));
    if (room.space) await new SpaceActions(client).addChild(room.space, id);
    return id;
}

/** A step of its own: at the creation, these levels would replace those that the server sets for other events. */
async function allowReactions(client: MatrixClient, roomId: string): Promise<void> {
    const levels = await client.getStateEvent(roomId, EventType.RoomPowerLevels, "");
    await client.sendStateEvent(roomId, EventType.RoomPowerLevels, forAnnouncements(levels));
}

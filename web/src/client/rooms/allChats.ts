/** What concerns all of a user's chats: read marks, and the chat for notes. */
import { isUnread, type RoomSummary } from "../../model/roomSummary.ts";
import type { AlphornClient } from "../client.ts";
import { createRoom } from "./createRoom.ts";

const NOTES = "io.alphorn.notes";
const AT_ONCE = 4;

declare module "matrix-js-sdk" {
    interface AccountDataEvents {
        [NOTES]: { room_id: string };
    }
}

export const joinedChats = (client: AlphornClient): RoomSummary[] =>
    client.rooms.getSnapshot().filter((room) => room.membership === "join" && !room.isSpace && !room.isAlerts);

async function forEach<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    for (let at = 0; at < items.length; at += AT_ONCE) await Promise.all(items.slice(at, at + AT_ONCE).map(work));
}

export function markAllRead(client: AlphornClient): Promise<void> {
    return forEach(
        joinedChats(client).filter((room) => isUnread(room) || room.unread > 0),
        ({ id }) => client.reading.markRoomRead(id),
    );
}

/** A chat that somebody else has entered is not for notes any more. */
export async function openNotes({ sdk }: AlphornClient, name: string): Promise<string> {
    const room = sdk.getRoom(sdk.getAccountData(NOTES)?.getContent().room_id);
    const services = room?.currentState
        .getStateEvents("io.element.functional_members", "")
        ?.getContent().service_members;
    if (room?.getMyMembership() === "join" && room.getInvitedAndJoinedMemberCount() <= 1 + (services?.length ?? 0))
        return room.roomId;
    const id = await createRoom(sdk, { name, invite: [], encrypted: true, joinAccess: "invited", space: null });
    await sdk.setAccountData(NOTES, { room_id: id });
    return id;
}

/** What the power levels of a room let its members send. */
import { EventType, type Room } from "matrix-js-sdk";

/** No user has this id, so it has the level of an ordinary member. */
const ANY_MEMBER = "";

export const isEncryptedIn = (room: Room, type: string): boolean =>
    room.hasEncryptionStateEvent() && type !== EventType.Reaction;

/** The server judges an encrypted event without knowing its type. */
export function maySend(room: Room | null, type: string, userId = room?.myUserId ?? ANY_MEMBER): boolean {
    if (!room) return false;

    return room.currentState.maySendEvent(isEncryptedIn(room, type) ? EventType.RoomMessageEncrypted : type, userId);
}

export function isForAnnouncements(room: Room | null): boolean {
    return !maySend(room, EventType.RoomMessage, ANY_MEMBER) && maySend(room, EventType.Reaction);
}

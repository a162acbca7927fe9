/** What changes the timeline of a room besides its history: members, other state, and typing. */
import { ClientEvent, RoomEvent, RoomMemberEvent, RoomStateEvent } from "matrix-js-sdk";
import type { MatrixClient, MatrixEvent, Room } from "matrix-js-sdk";

export interface RoomEventHandler {
    onUpdate(): void;
    onTyping(): void;
    /** Names or avatars may have changed. */
    onMembersChanged(): void;
}

export function subscribeToRoom(client: MatrixClient, roomId: string, to: RoomEventHandler): () => void {
    const here = (room: Room | undefined): void => void (room?.roomId === roomId && to.onUpdate());
    const state = (event: MatrixEvent): void => {
        if (event.getRoomId() !== roomId) return;
        if (event.getType() === "m.room.member") to.onMembersChanged();
        else to.onUpdate();
    };
    // When a user is ignored, loaded messages disappear; they reappear when the user is no longer ignored.
    const account = (event: MatrixEvent): void =>
        void (event.getType() === "m.ignored_user_list" && to.onMembersChanged());
    const typing = (_event: MatrixEvent, member: { roomId: string }): void =>
        void (member.roomId === roomId && to.onTyping());
    client.on(RoomEvent.MyMembership, here);
    client.on(RoomStateEvent.Events, state);
    client.on(ClientEvent.AccountData, account);
    client.on(RoomMemberEvent.Typing, typing);
    return () => {
        client.off(RoomEvent.MyMembership, here);
        client.off(RoomStateEvent.Events, state);
        client.off(ClientEvent.AccountData, account);
        client.off(RoomMemberEvent.Typing, typing);
    };
}

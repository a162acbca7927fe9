/** The people who can be mentioned in a room. */
import type { MatrixClient } from "matrix-js-sdk";
import type { Person } from "../../model/timeline.ts";
import { personOf } from "../events/eventToItem.ts";

export interface Mentionable {
    /** Without this user. */
    members: readonly Person[];
    /** False until all members of the room have been loaded. */
    isComplete: boolean;
}

export function mentionable(sdk: MatrixClient, roomId: string): Mentionable {
    const room = sdk.getRoom(roomId);
    if (!room) return { members: [], isComplete: false };

    const joined = room.getJoinedMembers();
    const others = [...joined, ...room.getMembersWithMembership("invite")].filter(
        (one) => one.userId !== room.myUserId,
    );

    return {
        members: others.map(({ userId }) => personOf(room, userId)),
        isComplete: room.membersLoaded() || joined.length >= room.getJoinedMemberCount(),
    };
}

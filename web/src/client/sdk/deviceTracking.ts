/**
 * The SDK fetches the devices of every member that it hears of, and again after each change. In a large room, a reader
 * needs only those of the authors.
 */
import type { MatrixClient, Room } from "matrix-js-sdk";
import { cryptoOf, toUserIds, type RoomEncryptor } from "./internals.ts";
import { isLargeRoom } from "./largeRooms.ts";

const partlyTracked = new WeakSet<Room>();
const fullyTracked = new WeakSet<Room>();

export const hasUntrackedMembers = (room: Room): boolean => partlyTracked.has(room);

export function trackOnDemand(encryptor: RoomEncryptor, room: Room): void {
    const track = encryptor.onRoomMembership.bind(encryptor);

    encryptor.onRoomMembership = (member) => {
        if (fullyTracked.has(room) || !isLargeRoom(room)) track(member);
        else partlyTracked.add(room);
    };
}

/** Fetches the devices of these users unless they are known, and follows their changes from now on. */
export async function trackUsers(client: MatrixClient, userIds: readonly string[]): Promise<void> {
    const crypto = cryptoOf(client);

    await crypto.olmMachine.updateTrackedUsers(toUserIds(crypto, userIds));
    await crypto.outgoingRequestsManager.doProcessOutgoingRequests();
}

/** The ids of all for whom a message is encrypted. The caller tracks them, and the SDK those who join later. */
export async function recipientsToTrack(room: Room): Promise<string[]> {
    await room.loadMembersIfNeeded();
    fullyTracked.add(room);

    return (await room.getEncryptionTargetMembers()).map(({ userId }) => userId);
}

/** Loads all members, and their devices if the SDK has skipped them. */
export async function loadMembers(room: Room): Promise<void> {
    const userIds = await recipientsToTrack(room);
    if (hasUntrackedMembers(room)) await trackUsers(room.client, userIds);
}

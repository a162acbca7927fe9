/** What an everyday approval needs: the keys of its people, and an encrypted chat with them. */
import type { MatrixClient, Room } from "matrix-js-sdk";
import { Failure } from "../failures.ts";
import { request } from "../request.ts";
import { createRoom } from "../rooms/createRoom.ts";
import type { Identity } from "./statements.ts";

const POLL_MS = 100;
const ROOM_TIMEOUT_MS = 15_000;

/** The identity keys that the server names. The key of somebody who has never signed in is empty. */
export async function publishedKeys(sdk: MatrixClient, people: string[]): Promise<Identity[]> {
    type Keys = { master_keys?: Record<string, { keys: Record<string, string> }> };
    const query = { device_keys: Object.fromEntries(people.map((id) => [id, []])) };
    const { master_keys } = await request<Keys>(sdk, "POST", "/keys/query", query);
    return people.map((user_id) => ({ user_id, key: Object.values(master_keys?.[user_id]?.keys ?? {})[0] ?? "" }));
}

/** The other person of an encrypted chat of two, if there is one. */
export function partnerIn(sdk: MatrixClient, roomId?: string): string[] {
    const room = sdk.getRoom(roomId);
    if (room?.getInvitedAndJoinedMemberCount() !== 2 || !room.hasEncryptionStateEvent()) return [];
    return [room.guessDMUserId()].filter((id) => id !== sdk.getUserId());
}

function has(room: Room | null, people: string[]): room is Room {
    const isIn = (id: string): boolean => ["join", "invite"].includes(room?.getMember(id)?.membership ?? "");
    return room?.getMyMembership() === "join" && room.hasEncryptionStateEvent() && people.every(isIn);
}

/** Returns the `preferred` chat if the colleagues are in it. Otherwise it finds or creates a closed one of just these people. */
export async function chatWith(
    sdk: MatrixClient,
    colleagues: string[],
    name: string,
    preferred?: string,
): Promise<string> {
    const chosen = sdk.getRoom(preferred);
    await chosen?.loadMembersIfNeeded();
    if (has(chosen, colleagues)) return chosen.roomId;
    for (const room of sdk.getRooms()) {
        if (room.getInvitedAndJoinedMemberCount() !== colleagues.length + 1 || room.getJoinRule() !== "invite")
            continue;
        await room.loadMembersIfNeeded();
        if (has(room, colleagues)) return room.roomId;
    }
    const id = await createRoom(sdk, { name, invite: colleagues, encrypted: true, joinAccess: "invited", space: null });
    // The message is encrypted for the members that this device knows.
    for (const end = Date.now() + ROOM_TIMEOUT_MS; !has(sdk.getRoom(id), colleagues);) {
        if (Date.now() > end) throw new Failure("offline");
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
        await sdk.getRoom(id)?.loadMembersIfNeeded();
    }
    return id;
}

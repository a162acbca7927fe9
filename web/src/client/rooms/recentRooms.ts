/**
 * The top of the room list on a new device. It needs neither the cryptography nor the first sync, which grows with the
 * number of rooms. One request of sliding sync (MSC4186) returns these rooms, and acknowledges nothing.
 */
import { createClient, type MatrixClient } from "matrix-js-sdk";
import { RETENTION_TYPES } from "../../model/messageLifetime.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import type { MessageSource } from "../history/messageSource.ts";
import { request } from "../request.ts";
import { RoomList } from "./roomList.ts";
import { applySyncResponse } from "../sdk/internals.ts";

const RECENT_MAX = 20;
const FAVOURITES_MAX = 10;
const STATE = ["create", "name", "avatar", "canonical_alias", "encryption", "tombstone"].map((one) => `m.room.${one}`);
const OF_EACH_ROOM = {
    timeline_limit: 3,
    required_state: [
        ...[...STATE, ...RETENTION_TYPES, "io.element.functional_members"].map((type) => [type, ""]),
        ["m.room.member", "$ME"],
        ["m.room.member", "$LAZY"],
    ],
};

interface SlidingRoom {
    membership: string;
    heroes?: { user_id: string }[];
    invite_state?: object[];
    required_state?: object[];
    timeline?: object[];
    joined_count?: number;
    invited_count?: number;
}

interface SlidingResponse {
    lists?: { recent?: { count: number } };
    rooms?: Record<string, SlidingRoom>;
    extensions?: { account_data?: { global?: object[]; rooms?: Record<string, object[]> } };
}

/** Returns no rooms for a small account, whose first sync is short anyway. */
export async function fetchRecentRooms(client: MatrixClient, source: MessageSource): Promise<readonly RoomSummary[]> {
    const body = {
        lists: {
            recent: { ...OF_EACH_ROOM, ranges: [[0, RECENT_MAX - 1]] },
            favourites: { ...OF_EACH_ROOM, ranges: [[0, FAVOURITES_MAX - 1]], filters: { tags: ["m.favourite"] } },
        },
        extensions: { account_data: { enabled: true } },
    };
    const prefix = "/_matrix/client/unstable/org.matrix.simplified_msc3575";
    const answer = await request<SlidingResponse>(client, "POST", "/sync", body, undefined, prefix);
    return (answer.lists?.recent?.count ?? 0) > RECENT_MAX ? summariesOf(answer, client.getSafeUserId(), source) : [];
}

/** A separate client without a network reads the rooms, so that the real one never has a part of a room's state. */
async function summariesOf(
    answer: SlidingResponse,
    userId: string,
    source: MessageSource,
): Promise<readonly RoomSummary[]> {
    const reader = createClient({ baseUrl: "", userId, fetchFn: () => Promise.reject(new TypeError("no network")) });
    const accountData = answer.extensions?.account_data;
    const rooms = { join: {} as Record<string, object>, invite: {} as Record<string, object> };
    for (const [id, room] of Object.entries(answer.rooms ?? {})) {
        if (room.membership === "invite") rooms.invite[id] = { invite_state: { events: room.invite_state } };
        if (room.membership === "join") rooms.join[id] = joinedRoom(room, accountData?.rooms?.[id]);
    }
    await applySyncResponse(reader, { rooms, account_data: { events: accountData?.global } });
    return RoomList.summariesOf(reader, source);
}

/** The room as `/sync` would return it. */
function joinedRoom(room: SlidingRoom, accountData: object[] | undefined): object {
    const heroes = (room.heroes ?? []).map(({ user_id, ...profile }) => ({
        type: "m.room.member",
        sender: user_id,
        state_key: user_id,
        content: { ...profile, membership: "join" },
    }));
    return {
        state: { events: [...heroes, ...(room.required_state ?? [])] },
        timeline: { events: room.timeline },
        account_data: { events: accountData },
        // The counts have the same names in both.
        unread_notifications: room,
        summary: {
            "m.heroes": room.heroes?.map((hero) => hero.user_id),
            "m.joined_member_count": room.joined_count,
            "m.invited_member_count": room.invited_count,
        },
    };
}

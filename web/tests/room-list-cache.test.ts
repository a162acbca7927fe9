/** The cached room list. */
import { SyncState, type MatrixClient } from "matrix-js-sdk";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RoomListCache, readRoomListCache } from "../src/client/rooms/roomListCache.ts";
import { Histories } from "../src/client/history/histories.ts";
import { MessageSource } from "../src/client/history/messageSource.ts";
import { RoomList } from "../src/client/rooms/roomList.ts";
import type { SpaceInfo } from "../src/client/rooms/spaces.ts";
import type { Vault } from "../src/client/session/vault.ts";
import type { RoomSummary } from "../src/model/roomSummary.ts";
import { WritableStore } from "../src/model/store.ts";

const ME = "@me:b";

function summary(id: string, lastAt: number, change: Partial<RoomSummary> = {}): RoomSummary {
    return {
        id,
        name: id,
        kind: "room",
        person: null,
        avatar: null,
        membership: "join",
        inviter: null,
        encrypted: true,
        members: 2,
        unread: 0,
        mentions: 0,
        markedUnread: false,
        muted: false,
        favourite: false,
        lowPriority: false,
        priority: null,
        knocks: 0,
        lastAt,
        preview: { kind: "text", sender: "Anna", own: false, text: "hello" },
        typing: [],
        isSpace: false,
        ...change,
    };
}

/** A vault without encryption. */
function vault(): Vault & { held: Map<string, string> } {
    const held = new Map<string, string>();
    return {
        held,
        get: async (name: string) => JSON.parse(held.get(name) ?? "null") as unknown,
        put: async (name: string, value: unknown) => void held.set(name, JSON.stringify(value)),
        remove: async (name: string) => void held.delete(name),
    } as unknown as Vault & { held: Map<string, string> };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("only a complete list is stored, and only for its user", async () => {
    const kept = vault();
    const rooms = new WritableStore<readonly RoomSummary[]>([]);
    const descendants = new Set(["!a"]);
    const spaces = new WritableStore<readonly SpaceInfo[]>([
        { id: "!s", name: "Ward", avatar: null, isRoot: true, descendants },
    ]);
    let whole = false;
    const visit = new RoomListCache(kept, ME, rooms, spaces, () => whole);
    rooms.set([summary("!a", 1)]);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(await readRoomListCache(kept, ME)).toEqual({ rooms: [], spaces: [] });

    whole = true;
    rooms.set([summary("!a", 1), summary("!b", 2, { typing: ["Anna"] })]);
    await vi.advanceTimersByTimeAsync(60_000);
    const seen = await readRoomListCache(kept, ME);
    expect(seen.rooms.map(({ id, typing }) => [id, typing])).toEqual([
        ["!a", []],
        ["!b", []],
    ]);
    expect(seen.spaces[0]!.descendants).toEqual(descendants);
    const written = kept.held.get("last-visit")!;
    expect(await readRoomListCache(kept, "@other:b")).toEqual({ rooms: [], spaces: [] });
    kept.held.set("last-visit", written.replace("roomListCache", "roomListCache-of-another-version"));
    expect(await readRoomListCache(kept, ME)).toEqual({ rooms: [], spaces: [] });
    // It can have previews of messages.
    expect(kept.held.has("last-visit")).toBe(false);

    // Several changes are written once. `flush` writes immediately, and nothing is written after `stop`.
    const put = vi.spyOn(kept, "put");
    for (let turn = 0; turn < 20; turn++) rooms.set([summary("!a", turn)]);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(put).toHaveBeenCalledTimes(1);
    rooms.set([]);
    await visit.flush();
    expect(put).toHaveBeenCalledTimes(2);
    rooms.set([summary("!a", 5)]);
    visit.stop();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(put).toHaveBeenCalledTimes(2);
});

/** The used part of a room of the SDK. */
function room(roomId: string, at: number, membership = "join") {
    return {
        roomId,
        name: roomId,
        tags: {},
        getMyMembership: () => membership,
        getDMInviter: () => undefined,
        canInvite: () => false,
        getMember: () => null,
        getMxcAvatarUrl: () => null,
        hasEncryptionStateEvent: () => true,
        getJoinedMemberCount: () => 2,
        getUnreadNotificationCount: () => 0,
        getAccountData: () => undefined,
        getLastActiveTimestamp: () => at,
        getMembersWithMembership: () => [],
        isSpaceRoom: () => false,
        timeline: [],
        currentState: { getStateEvents: () => null },
        client: { getDomain: () => "b" },
    };
}

function list(early: readonly RoomSummary[]) {
    const heard = new Map<string, (...about: unknown[]) => void>();
    const held: ReturnType<typeof room>[] = [];
    const runtime = { state: null as SyncState | null };
    const client = {
        on: (name: string, listener: (...about: unknown[]) => void) => void heard.set(name, listener),
        getRooms: () => held,
        getRoom: (id: string) => held.find((one) => one.roomId === id) ?? null,
        getSyncState: () => runtime.state,
        getSafeUserId: () => ME,
        getAccountData: () => undefined,
        getIgnoredUsers: () => [],
        isUserIgnored: () => false,
    } as unknown as MatrixClient;
    const rooms = new RoomList(client, null, null, new MessageSource(client, new Histories(client, () => null)));
    rooms.showCached(early);
    rooms.start();
    return {
        rooms,
        come: (one: ReturnType<typeof room>) => {
            held.push(one);
            heard.get("Room")!(one);
        },
        reach: (state: SyncState) => {
            runtime.state = state;
            heard.get("sync")!();
        },
        shown: () => rooms.getSnapshot().map(({ id, fromCache: is }) => (is ? `${id} early` : id)),
    };
}

test("cached rooms are shown until the rooms are read; rooms that were left then disappear", async () => {
    const { rooms, come, reach, shown } = list([summary("!a", 3), summary("!b", 2), summary("!gone", 1)]);
    expect(shown()).toEqual(["!a early", "!b early", "!gone early"]);
    expect(rooms.isComplete).toBe(false);
    come(room("!b", 9));
    await vi.advanceTimersByTimeAsync(1_000);
    expect(shown()).toEqual(["!b", "!a early", "!gone early"]);
    expect(rooms.find("!a")?.fromCache).toBe(true);
    come(room("!a", 3));
    reach(SyncState.Prepared);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(shown()).toEqual(["!b", "!a"]);
    expect(rooms.isComplete).toBe(true);
    expect(rooms.find("!gone")).toBeUndefined();
});

test("without a server and stored rooms, the cached list remains", async () => {
    const { rooms, reach, shown } = list([summary("!a", 3)]);
    reach(SyncState.Error);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(shown()).toEqual(["!a early"]);
    expect(rooms.isComplete).toBe(false);
    reach(SyncState.Syncing);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(shown()).toEqual([]);
});

test("a room without visible changes remains the same object", async () => {
    const { rooms, come, reach } = list([]);
    const one = room("!a", 3);
    come(one);
    reach(SyncState.Prepared);
    await vi.advanceTimersByTimeAsync(1_000);
    const before = rooms.find("!a");
    come(one);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(rooms.find("!a")).toBe(before);
});

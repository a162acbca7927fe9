/** Processing large sync responses in chunks. */
import type { MatrixClient, MatrixEvent, Room } from "matrix-js-sdk";
import { SyncApi } from "matrix-js-sdk/lib/sync.js";
import { expect, test, vi } from "vitest";
import { DeferredRoomEncryption } from "../src/client/sdk/deferredRoomEncryption.ts";
import { cacheableRooms } from "../src/client/rooms/roomListCache.ts";
import { prioritiseRoom, processSyncInChunks } from "../src/client/sdk/syncChunks.ts";
import type { RoomSummary } from "../src/model/roomSummary.ts";
import { nextChunkSize, byLastActivity, takeChunk } from "../src/model/syncChunks.ts";

const part = (at: number) => ({ timeline: { events: [{ origin_server_ts: at }] } });

test("recently active rooms come first", () => {
    const rooms: [string, object][] = [
        ["!a", part(1)],
        ["!b", part(3)],
        ["!c", {}],
        ["!d", part(2)],
    ];
    expect(byLastActivity(rooms).map(([id]) => id)).toEqual(["!b", "!d", "!a", "!c"]);
});

test("a room that the user has opened is in the next chunk", () => {
    const left = new Map(["!a", "!b", "!c", "!d", "!e"].map((id) => [id, id]));
    expect(Object.keys(takeChunk(left, 2, new Set(["!d", "!gone"])))).toEqual(["!d", "!a"]);
    expect(Object.keys(takeChunk(left, 2, new Set(["!d"])))).toEqual(["!b", "!c"]);
    expect(Object.keys(takeChunk(left, 9, new Set()))).toEqual(["!e"]);
    expect(left.size).toBe(0);
});

test("chunks become smaller if they are slow, and larger if they are fast, but never empty", () => {
    expect(nextChunkSize(16, 1000)).toBe(8);
    expect(nextChunkSize(1, 5000)).toBe(1);
    expect(nextChunkSize(16, 1)).toBe(32);
    expect(nextChunkSize(64, 1)).toBe(64);
    expect(nextChunkSize(20, 24)).toBe(20);
});

/** Records how the SDK processes them. */
function work() {
    const calls: { rooms: string[]; keys: string[]; hears: unknown }[] = [];
    const inner = SyncApi.prototype as unknown as { processSyncResponse: unknown };
    const prior = inner.processSyncResponse;
    inner.processSyncResponse = vi.fn(async function (
        this: {
            catchingUp: boolean;
            syncOpts: { cryptoCallbacks: { processSyncChanges: () => Promise<unknown>; name: string } };
        },
        _about: unknown,
        answer: Record<string, unknown>,
    ) {
        const rooms = Object.keys((answer.rooms as { join?: object } | undefined)?.join ?? {});
        const { cryptoCallbacks } = this.syncOpts;
        calls.push({
            rooms,
            keys: Object.keys(answer),
            hears: `${cryptoCallbacks.name} ${JSON.stringify(await cryptoCallbacks.processSyncChanges())}`,
        });
        if (!answer.to_device) this.catchingUp = false;
        if (rooms.includes("!bad")) throw new Error("one room is bad");
    });
    processSyncInChunks();
    const process = inner.processSyncResponse as (about: unknown, answer: unknown) => Promise<void>;
    return { calls, process, prior };
}

test("a large response is processed in chunks: each room once, everything else in the first chunk", async () => {
    expect(typeof (SyncApi.prototype as unknown as Record<string, unknown>).processSyncResponse).toBe("function");
    const { calls, process } = work();
    const client = {} as MatrixClient;
    const crypto = {
        name: "crypto",
        processSyncChanges: async () => ["heard"],
        onCryptoEvent: async () => undefined,
        encryptEvent: async () => undefined,
        prepareToEncrypt: () => undefined,
    };
    const syncOpts = { cryptoCallbacks: crypto };
    const self = { client, running: true, catchingUp: true, syncOpts };
    const rooms = Array.from({ length: 500 }, (_none, index) => `!r${index}`);
    prioritiseRoom(client, "!r400");
    const join = Object.fromEntries(rooms.map((id, index) => [id, part(1000 - index)]));
    const answer = {
        next_batch: "t",
        to_device: { events: [1] },
        device_one_time_keys_count: { a: 50 },
        rooms: { join, invite: { "!i": {} } },
    };
    await process.call(self, {}, answer);
    expect(calls.length).toBeGreaterThan(3);
    expect(calls.flatMap((one) => one.rooms).sort()).toEqual(rooms.toSorted());
    expect(calls[0]!.rooms).toContain("!r400");
    expect(calls[0]!.keys).toContain("to_device");
    expect(calls.slice(1).every((one) => !one.keys.includes("to_device"))).toBe(true);
    // Only once: without a count the crypto layer would assume that the server has no keys of this device.
    expect(calls[0]!.hears).toBe('crypto ["heard"]');
    expect(calls.slice(1).every((one) => one.hears === "crypto []")).toBe(true);
    expect(self.syncOpts).toBe(syncOpts);
    // The messages to this device are not forgotten.
    expect(self.catchingUp).toBe(true);

    calls.length = 0;
    await process.call(self, {}, { next_batch: "t", rooms: { join: { "!a": {}, "!b": {} } } });
    expect(calls).toHaveLength(1);

    calls.length = 0;
    await expect(
        process.call(self, {}, { next_batch: "t", rooms: { join: { ...join, "!bad": part(2000) } } }),
    ).rejects.toThrow("one room is bad");
    expect(calls.flatMap((one) => one.rooms)).toHaveLength(501);
});

test("encryption of a room is set up before something is encrypted for it, otherwise later, and only once", async () => {
    const done: string[] = [];
    const room = (roomId: string) => ({ roomId }) as Room;
    const event = {} as MatrixEvent;
    const crypto = {
        onCryptoEvent: async ({ roomId }: Room) => {
            await Promise.resolve();
            done.push(`set up ${roomId}`);
        },
        encryptEvent: async (_event: MatrixEvent, { roomId }: Room) => void done.push(`encrypt ${roomId}`),
        prepareToEncrypt: ({ roomId }: Room) => void done.push(`prepare ${roomId}`),
    };
    const late = new DeferredRoomEncryption(crypto);
    for (const id of ["!a", "!b", "!c"]) late.add(room(id), event);
    expect(done).toEqual([]);
    await Promise.all([crypto.encryptEvent(event, room("!b")), crypto.encryptEvent(event, room("!b"))]);
    expect(done).toEqual(["set up !b", "encrypt !b", "encrypt !b"]);
    crypto.prepareToEncrypt(room("!c"));
    await late.setUpInBackground(() => true);
    expect(done.slice(3).toSorted()).toEqual(["prepare !c", "set up !a", "set up !c"]);
    expect(done.indexOf("set up !c")).toBeLessThan(done.indexOf("prepare !c"));
    await crypto.encryptEvent(event, room("!other"));
    expect(done.at(-1)).toBe("encrypt !other");
});

test("neither previews nor typing users are stored", () => {
    const room = {
        id: "!a",
        typing: ["Anna"],
        preview: { kind: "text", text: "secret", sender: "Beat", own: false },
    } as unknown as RoomSummary;
    expect(cacheableRooms([room])).toMatchObject([{ typing: [], preview: null }]);
});

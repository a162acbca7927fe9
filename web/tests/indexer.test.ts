import { MatrixEvent } from "matrix-js-sdk";
import { afterEach, expect, test, vi } from "vitest";
import { IndexBacklog } from "../src/client/search/indexBacklog.ts";
import { Indexer } from "../src/client/search/indexer.ts";
import type { LocalIndex } from "../src/client/search/localIndex.ts";
import { setClock } from "../src/client/serverTime.ts";
import type { RoomProgress } from "../src/model/indexProtocol.ts";
import { MessageIndex, type IndexChange, type SearchDoc } from "../src/model/search.ts";
import { WritableStore } from "../src/model/store.ts";
import { FakeRoom, ROOM } from "./fakeRoom.ts";

vi.mock("../src/model/idle.ts", () => ({ idle: async () => {} }));
afterEach(() => setClock(Date.now));

/** What the worker keeps from one page to the next. */
class Device {
    readonly index = new MessageIndex();
    readonly rooms: Record<string, RoomProgress> = {};

    find(words: string): string[] {
        return this.index.find({ words, room: null, since: 0, limit: 9 }).hits.map(({ id }) => id);
    }

    /** A new page, in an encrypted room with these events. */
    async open(room: FakeRoom) {
        const { index, rooms } = this;
        const state = () => ({
            state: { size: index.size, locked: index.lockedByRoom(), prunedBefore: 0 },
            outdated: index.outdated(),
        });
        const worker = {
            open: async () => ({ ...state(), rooms: { ...rooms } }),
            progress: async (id: string, progress: RoomProgress) => void Object.assign(rooms, { [id]: progress }),
            apply: async (changes: IndexChange[], docs: SearchDoc[]) => {
                for (const doc of docs) index.add(doc);
                index.apply(changes);
                return state();
            },
        };

        setClock(() => 10_000);
        const indexBacklog = new IndexBacklog(room.client, room.messageSource);
        await room.sync(10, `$${room.events.length - 1}`);
        const encryption = new MatrixEvent({ type: "m.room.encryption", state_key: "", room_id: ROOM, content: {} });
        room.history.room.currentState.setStateEvents([encryption]);

        const security = new WritableStore({ state: "unverified", canDecryptBackup: false });
        const parts = { ...room, sdk: room.client, indexBacklog, security, isUpToDate: new WritableStore(false) };
        const indexer = new Indexer(parts, worker as unknown as LocalIndex);
        await indexer.open(Promise.resolve({} as CryptoKey));
        await indexer.readRecent();

        return { indexer, security };
    }
}

function ward(): FakeRoom {
    const room = new FakeRoom();
    room.add({ body: "heparin olddose" });
    room.add({ body: "kowalczyk" });
    room.fill(150);

    return room;
}

/** The same room, for a page that is opened later. */
function reopened(before: FakeRoom): FakeRoom {
    const room = new FakeRoom();
    room.events.push(...before.events);

    return room;
}

test("the index follows edits and deletions of messages that are not loaded", async () => {
    const [device, room] = [new Device(), ward()];
    await device.open(room);
    expect([device.find("olddose"), device.find("kowalczyk")]).toEqual([["$0"], ["$1"]]);

    room.edit("$0", "heparin newdose");
    room.delete("$1");
    await room.sync(10);

    await expect.poll(() => device.find("newdose")).toEqual(["$0"]);
    expect([device.find("olddose"), device.find("kowalczyk")]).toEqual([[], []]);
});

test("it catches up with those that happened while the page was closed", async () => {
    const [device, first] = [new Device(), ward()];
    (await device.open(first)).indexer.stop();

    const room = reopened(first);
    room.fill(200);
    room.edit("$0", "heparin newdose");
    room.delete("$1");
    room.fill(50);
    await device.open(room);

    await expect.poll(() => device.find("newdose")).toEqual(["$0"]);
    expect([device.find("olddose"), device.find("kowalczyk")]).toEqual([[], []]);
});

test("a room whose news came with the sync costs no request", async () => {
    const [device, first] = [new Device(), ward()];
    (await device.open(first)).indexer.stop();

    const room = reopened(first);
    const added = room.add({ body: "zebrafink" });
    await device.open(room);

    expect([device.find("zebrafink"), room.requests]).toEqual([[added], []]);
});

test("what version 1.2 has indexed is checked once, because it missed deletions in gaps", async () => {
    const [device, first] = [new Device(), ward()];
    first.delete("$1");
    first.fill(50);
    const earlier = { room: ROOM, sender: "@ben:x", at: 2, kind: "text", edit: 0, isUnchecked: true } as const;
    device.index.add({ ...earlier, id: "$1", text: "kowalczyk" });
    device.index.add({ ...earlier, id: "$0", text: "withdrawn edit", edit: 5 });
    device.index.add({ ...earlier, id: "$purged", text: "withdrawn history" });
    device.rooms[ROOM] = { from: null, oldest: 1, newest: first.events.length, complete: true };

    await device.open(first);

    expect([device.find("kowalczyk"), device.find("withdrawn"), device.find("olddose")]).toEqual([[], [], ["$0"]]);
});

test("it says what it could not load, until it has", async () => {
    const [device, room] = [new Device(), ward()];
    room.isOffline = true;
    const { indexer } = await device.open(room);
    expect(indexer.getSnapshot()).toMatchObject({ reading: false, failed: [ROOM] });

    room.isOffline = false;
    await indexer.retry();

    expect(indexer.getSnapshot()).toMatchObject({ failed: [], since: 0, size: 152 });
});

test("it counts messages without their keys, and reads them when the device is verified", async () => {
    const [device, room] = [new Device(), ward()];
    const readable = room.events[1]!;
    room.events[1] = { ...readable, type: "m.room.encrypted", content: { ciphertext: "x" } };
    const { indexer, security } = await device.open(room);
    expect(indexer.getSnapshot().locked).toEqual({ [ROOM]: 1 });

    room.events[1] = readable;
    security.set({ state: "verified", canDecryptBackup: true });

    await expect.poll(() => device.find("kowalczyk")).toEqual(["$1"]);
    await expect.poll(() => indexer.getSnapshot().locked).toEqual({});
});

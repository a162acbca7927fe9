/** What a timeline marks as read when there are corrections, and after jumps. */
import { expect, onTestFinished, test, vi } from "vitest";
import { Timeline, type TimelineParts } from "../src/client/timeline/timeline.ts";
import { CALL_NOTIFICATION } from "../src/model/callDuration.ts";
import { WritableStore } from "../src/model/store.ts";
import { FakeRoom, ME, ROOM } from "./fakeRoom.ts";

const MENTION = { "m.mentions": { user_ids: [ME] } };

const ids = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => `$${from + at}`);

async function open(room: FakeRoom) {
    const reports = Object.assign(new WritableStore(0), { unableToRead: () => [] });
    const { histories, unread, reading } = room;
    const parts = { histories, unread, reading, reports, outbox: new WritableStore([]) };
    const timeline = new Timeline(room.client, ROOM, null, parts as unknown as TimelineParts);

    timeline.show();
    await expect.poll(() => timeline.getSnapshot().isOpening).toBe(false);

    return timeline;
}

/** The event of the last receipt that others see. */
const told = (room: FakeRoom) => room.history.receipts.own.findLast(({ type }) => type === "m.read")?.eventId;
const news = (room: FakeRoom) => {
    const { total, corrected } = room.unread.of(room.history);

    return { total, corrected };
};

test("a room whose only news is a correction opens at the corrected message, however old", async () => {
    const room = new FakeRoom();
    room.fill(300);
    const edit = room.edit("$5", "2500 IU");
    await room.sync(10, "$299");
    expect(news(room)).toEqual({ total: 0, corrected: ["$5"] });

    const timeline = await open(room);
    await expect.poll(() => timeline.getSnapshot().scrollTarget).toMatchObject({ kind: "message", eventId: "$5" });
    timeline.markSeen(["$5"]);

    expect(news(room)).toEqual({ total: 0, corrected: [] });
    expect(told(room)).toBe(edit);
});

test("reading on does not read a correction, and seeing it reads what was read after it", async () => {
    const room = new FakeRoom();
    room.fill(20);
    room.edit("$2", "2500 IU");
    room.fill(20);
    await room.sync(100, "$19");
    const timeline = await open(room);
    expect(timeline.getSnapshot().scrollTarget).toMatchObject({ kind: "unread", eventId: "$21" });

    timeline.markSeen(ids(21, 30));
    timeline.jumpToEnd();
    timeline.markSeen(ids(35, 40));
    expect([told(room), timeline.getSnapshot().corrections]).toEqual(["$19", ["$2"]]);

    await timeline.jumpTo("$2");
    timeline.markSeen(ids(0, 6));

    expect(news(room)).toEqual({ total: 0, corrected: [] });
    expect(told(room)).toBe("$40");
});

test("going to a correction first leaves the new messages unread, and offers the way back", async () => {
    const room = new FakeRoom();
    room.fill(20);
    room.edit("$2", "2500 IU");
    room.fill(20);
    await room.sync(100, "$19");
    const timeline = await open(room);

    await timeline.jumpTo("$2");
    timeline.markSeen(ids(0, 6));
    expect([told(room), news(room)]).toEqual(["$20", { total: 20, corrected: [] }]);

    await expect.poll(() => timeline.getSnapshot().unread.isSkipped).toBe(true);
    timeline.jumpToFirstUnread();
    await expect.poll(() => timeline.getSnapshot().scrollTarget).toMatchObject({ kind: "unread", eventId: "$21" });
});

test("a correction that was seen stays so on this device, although unread messages keep the mark before it", async () => {
    const stored = new Map<string, string>();
    vi.stubGlobal("localStorage", { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
    onTestFinished(() => void vi.unstubAllGlobals());
    const load = async () => {
        const room = new FakeRoom();
        room.fill(40);
        room.edit("$2", "2500 IU");
        await room.sync(100, "$19");

        return room;
    };

    const timeline = await open(await load());
    await timeline.jumpTo("$2");
    timeline.markSeen(ids(0, 6));

    expect(news(await load())).toEqual({ total: 20, corrected: [] });
});

test("an edit that was made before its message was read is no correction", async () => {
    const room = new FakeRoom();
    room.fill(20);
    room.edit("$2", "2500 IU");
    await room.sync(100, "$0");
    const timeline = await open(room);

    timeline.markSeen(ids(1, 6));

    expect(news(room)).toEqual({ total: 13, corrected: [] });
});

test("a second edit is news again", async () => {
    const room = new FakeRoom();
    room.fill(20);
    room.edit("$2", "2500 IU");
    await room.sync(100, "$19");
    (await open(room)).markSeen(["$2"]);

    room.edit("$2", "250 IU");
    await room.sync(100);

    expect(news(room).corrected).toEqual(["$2"]);
});

test.each([
    ["is the reader's own", (room: FakeRoom) => room.edit(room.add({}, { sender: ME }), "x", { sender: ME })],
    ["is forged", (room: FakeRoom) => room.edit("$5", "x", { sender: "@eve:x" })],
    ["is of a deleted message", (room: FakeRoom) => [room.edit("$5", "x"), room.delete("$5")]],
    ["is of a message that the server hides", (room: FakeRoom) => room.edit("$9999", "x")],
])("an edit that %s holds nothing back", async (_what, change) => {
    const room = new FakeRoom();
    room.fill(300);
    change(room);
    const last = room.add();
    await room.sync(10, "$299");
    const timeline = await open(room);

    await expect.poll(() => news(room).corrected).toEqual([]);
    timeline.markSeen([last]);

    expect(told(room)).toBe(last);
});

test("a jump to a mention reads nothing that it skips", async () => {
    const room = new FakeRoom();
    room.fill(27);
    room.add(MENTION);
    room.fill(3);
    await room.sync(100, "$9");
    const timeline = await open(room);

    await timeline.jumpTo("$27");
    timeline.markSeen(ids(22, 30));

    expect(told(room)).toBe("$9");
    expect(room.unread.of(room.history).mentions).toEqual([]);

    timeline.markSeen(ids(10, 15));
    expect(told(room)).toBe("$15");
});

test("what a jump has skipped stays unread when the first of it is deleted", async () => {
    const room = new FakeRoom();
    room.fill(31);
    await room.sync(100, "$9");
    const timeline = await open(room);
    await timeline.jumpTo("$27");
    timeline.markSeen(ids(22, 30));

    room.delete("$10");
    await room.sync(100);
    timeline.markSeen(ids(22, 30));

    expect(news(room).total).toBe(20);
});

test("an earlier edit that nobody decrypts does not keep a correction unread", async () => {
    const room = new FakeRoom();
    room.fill(20);
    room.edit("$2", "2400 IU", { type: "m.room.encrypted" });
    room.edit("$2", "2500 IU");
    await room.sync(100, "$20");

    (await open(room)).markSeen(["$2"]);

    expect(news(room).corrected).toEqual([]);
});

test("a deleted edit has no row, and the call that refers to its membership has one", async () => {
    const room = new FakeRoom();
    room.fill(2);
    const edit = room.edit("$0", "2500 IU");
    const call = room.add({ "m.relates_to": { rel_type: "m.reference", event_id: "$1" } }, { type: CALL_NOTIFICATION });
    await room.sync(100, call);
    room.delete(edit);
    await room.sync(100);

    const { items } = (await open(room)).getSnapshot();

    expect(items.map(({ eventId }) => eventId)).toEqual(["$0", "$1", call]);
});

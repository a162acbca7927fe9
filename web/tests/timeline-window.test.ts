/** The loaded part of a room's history. */
import { expect, test } from "vitest";
import { FULL_SIZE } from "../src/client/history/roomHistory.ts";
import { TimelineWindow } from "../src/client/timeline/timelineWindow.ts";
import { FakeRoom } from "./fakeRoom.ts";

const COUNT = 5000;
const LIVE = 20;
const PAGE = 100;

async function opened(room: FakeRoom, root: string | null = null): Promise<TimelineWindow> {
    await room.sync(LIVE);
    const window = new TimelineWindow(room.history, root, () => {});
    window.showEnd();

    return window;
}

function filled(count = COUNT, members?: number): FakeRoom {
    const room = new FakeRoom(members);
    room.fill(count);

    return room;
}

const numbers = (window: TimelineWindow): number[] => window.visible().events.map(({ id }) => Number(id.slice(1)));
const isUnbroken = (all: readonly number[]): boolean => all.every((number, at) => number === all[0]! + at);
const textOf = (window: TimelineWindow, id: string): unknown =>
    window
        .visible()
        .events.find((held) => held.id === id)
        ?.event.getContent().body;
const replyTo = (root: string) => ({ "m.relates_to": { rel_type: "m.thread", event_id: root } });
const editOf = (id: string, body: string) => ({
    "m.new_content": { msgtype: "m.text", body },
    "m.relates_to": { rel_type: "m.replace", event_id: id },
});

test("history continues after a page without events", async () => {
    const room = filled();
    room.isHidden = (event) => event.origin_server_ts! > COUNT - 300;
    const window = await opened(room);

    for (let page = 0; page < 3; page++) await window.loadOlder();

    expect(numbers(window)).toContain(COUNT - 301);
});

test("scrolling to the beginning and back shows no gaps, and the number of events is limited", async () => {
    const room = filled();
    const window = await opened(room);
    const check = (): void => {
        room.history.shrink(0);
        expect(isUnbroken(numbers(window))).toBe(true);
        expect(numbers(window).length).toBeLessThanOrEqual(FULL_SIZE.max + PAGE);
        expect(room.history.held.size).toBeLessThan(COUNT / 2);
    };

    while (window.stretch.before !== null) {
        await window.loadOlder();
        window.trim("newer");
        check();
    }
    expect(numbers(window)[0]).toBe(0);
    expect(window.stretch.after).not.toBeNull();

    while (window.stretch.after !== null) {
        await window.loadNewer();
        window.trim("older");
        check();
    }
    expect(numbers(window).at(-1)).toBe(COUNT - 1);
    expect(window.stretch.before).not.toBeNull();
});

test("new events are appended only while the end is shown, and jumping there finds them", async () => {
    const room = filled();
    const window = await opened(room);
    room.add();
    await room.sync(LIVE);
    expect(numbers(window).at(-1)).toBe(COUNT);

    await window.showAround("$7", () => true);
    room.add();
    await room.sync(LIVE);
    expect(numbers(window)).toEqual([7]);

    window.showEnd();
    expect(numbers(window).at(-1)).toBe(COUNT + 1);
});

test("after a gap, the previous events remain, and lead to the newer ones with their edits and deletions", async () => {
    const room = filled(50);
    const window = await opened(room);
    room.add(editOf("$48", "corrected"));
    room.add({}, { type: "m.room.redaction", content: { redacts: "$49" } });
    room.fill(150);
    await room.sync(LIVE);
    expect(numbers(window).at(-1)).toBe(49);

    await window.fillGapAfter(room.history.beforeGap!);

    expect(window.stretch.after).toBeNull();
    expect(isUnbroken(numbers(window))).toBe(true);
    expect([textOf(window, "$48"), textOf(window, "$49")]).toEqual(["corrected", undefined]);
});

test("the deletion of an edit brings back the version before it", async () => {
    const room = filled(1);
    const window = await opened(room);
    room.add(editOf("$0", "second"));
    const third = room.add(editOf("$0", "third"));
    room.add(editOf("$0", "forged"), { sender: "@eve:x" });
    await room.sync(LIVE);
    expect(textOf(window, "$0")).toBe("third");

    room.add({}, { type: "m.room.redaction", content: { redacts: third } });
    await room.sync(LIVE);

    await expect.poll(() => textOf(window, "$0")).toBe("second");
});

test("a message stays when its only edit is deleted, or is not by its author", async () => {
    const room = filled(3);
    const window = await opened(room);
    const edit = room.add(editOf("$0", "second"));
    room.add(editOf("$1", "forged"), { sender: "@eve:x" });
    room.add({}, { type: "m.room.redaction", content: { redacts: edit } });
    await room.sync(LIVE);

    expect(numbers(window)).toEqual([0, 1, 2, 3, 4, 5]);
    await expect.poll(() => [textOf(window, "$0"), textOf(window, "$1")]).toEqual(["0", "1"]);
});

test("a deletion that the server could not check has no effect", async () => {
    const room = filled(1);
    const relation = { "m.relates_to": { rel_type: "m.reference", event_id: "$0" } };
    const forged = room.add({}, { type: "m.room.encrypted", sender: "@eve:x", content: relation });
    const window = await opened(room);
    const clearEvent = { type: "m.room.redaction", content: { redacts: "$0" } };

    await room.history.held
        .find(forged)!
        .event.attemptDecryption({ decryptEvent: async () => ({ clearEvent }) } as never);

    expect(textOf(window, "$0")).toBe("0");
});

test("a jump to the first message of a thread without replies stays at its end", async () => {
    const window = await opened(filled(1), "$0");

    expect(await window.showAround("$0", () => true)).toBe(true);
    expect(window.stretch.after).toBeNull();
});

test("a thread shows its first message only when no reply is missing in between", async () => {
    const room = filled(1);
    room.fill(150, replyTo("$0"));
    const window = await opened(room, "$0");

    await window.loadOlder();
    expect(numbers(window)[0]).toBe(31);

    await window.loadOlder();
    expect(numbers(window)).toHaveLength(151);
    expect(isUnbroken(numbers(window))).toBe(true);
});

test("a thread reaches its end after a gap, although the only reply of the last sync was deleted", async () => {
    const room = filled(1);
    const window = await opened(room, "$0");
    window.visible();
    room.add(replyTo("$0"));
    room.fill(30);
    const deleted = room.add(replyTo("$0"));
    await room.sync(5);
    room.add({}, { type: "m.room.redaction", content: { redacts: deleted } });
    room.isHidden = (event) => event.event_id === deleted;
    await room.sync(5);

    await window.loadNewer();

    expect(window.stretch.after).toBeNull();
    expect(numbers(window)).toEqual([0, 1, 32]);
});

test.each([
    [20, false],
    [3_000, true],
])("after a page of joins, a room of %d skips the others: %s", async (members, skips) => {
    const room = filled(10, members);
    room.fill(300, {}, { type: "m.room.member", state_key: "@new:x", content: { membership: "join" } });
    const window = await opened(room);

    await window.loadOlder();
    await window.loadOlder();

    expect(room.requests.at(-1)!.includes('"not_types":["m.room.member"]')).toBe(skips);
});

test("a stored timeline without events does not become the beginning of the room", async () => {
    const room = filled(50);
    await room.sync(0);
    room.add();
    const window = await opened(room);

    await window.loadOlder();

    expect(numbers(window)).toHaveLength(51);
});

/** The search for unread messages, and the marks that end it. */
import { expect, onTestFinished, test, vi } from "vitest";
import { unconfirmedCritical } from "../src/client/events/priority.ts";
import { LOOK_BACK_EVENTS } from "../src/client/history/lookBack.ts";
import { UNPROVEN } from "../src/continuity/history/history.ts";
import { MAIN } from "../src/model/history/unread.ts";
import { FakeRoom, ME } from "./fakeRoom.ts";

const MENTION = { "m.mentions": { user_ids: [ME] } };
const reactionTo = (id: string, key = "👍") => ({
    type: "m.reaction",
    content: { "m.relates_to": { rel_type: "m.annotation", event_id: id, key } },
});

async function search(room: FakeRoom) {
    room.unread.lookBack.hurry(room.history);
    await expect.poll(() => room.unread.stateOf(room.history)).not.toBe("searching");

    const { total, mentions, open } = room.unread.of(room.history);

    return { total, mentions: mentions.map(({ id }) => id), isExact: open.size === 0 };
}

const receiptsOf = (room: FakeRoom): string[] => room.requests.flatMap((path) => path.split("/receipt/")[1] ?? []);

test("a room without news costs no request", async () => {
    const room = new FakeRoom();
    room.fill(500);
    await room.sync(10, "$499");

    expect(await search(room)).toEqual({ total: 0, mentions: [], isExact: true });
    expect(room.requests).toEqual([]);
});

test("the search ends at the mark, and finds a bot's mention before the person's own scheduled message", async () => {
    const room = new FakeRoom();
    room.fill(500);
    const mention = room.add({ msgtype: "m.notice", ...MENTION });
    room.add({}, { sender: ME });
    room.fill(140);
    await room.sync(10, "$499");

    expect(await search(room)).toEqual({ total: 141, mentions: [mention], isExact: true });
    expect(room.requests).toHaveLength(2);
});

test("the search ends at its budget, and says so", async () => {
    const room = new FakeRoom();
    room.fill(3 * LOOK_BACK_EVENTS);
    await room.sync(10, "$1000");

    expect(await search(room)).toMatchObject({ total: LOOK_BACK_EVENTS + 10, isExact: false });
    expect(room.unread.knowledgeOf(room.history, MAIN)).toBe("beyond");

    // A search leads to a message from before the mark.
    const old = { events: room.history.held.adopt([room.events[100]!]), before: "t100", after: "t101" };
    room.reading.markSeen(room.history, MAIN, old, new Set(["$100"]));
    expect(room.history.receipts.own.map(({ eventId }) => eventId)).toEqual(["$1000"]);
});

test("an edit that adds a mention leads to its message, however old", async () => {
    const room = new FakeRoom();
    room.fill(300);
    const edit = { ...MENTION, "m.new_content": { msgtype: "m.text", body: "Anna?", ...MENTION } };
    room.add({ ...edit, "m.relates_to": { rel_type: "m.replace", event_id: "$5" } });
    await room.sync(10, "$299");

    room.unread.lookBack.hurry(room.history);

    await expect.poll(() => room.unread.of(room.history).mentions.map(({ id }) => id)).toEqual(["$5"]);

    const corrected = room.reading.markEditsSeen(room.history, MAIN, ["$5"]);
    room.reading.markSeen(room.history, MAIN, room.history.news.live, new Set(corrected));

    expect(room.unread.of(room.history).mentions).toEqual([]);
    await expect.poll(() => receiptsOf(room)).toEqual(["m.read/$300"]);
});

test("in a large room, reactions are not loaded, and a mark on one is still found", async () => {
    const room = new FakeRoom(3_000);
    room.fill(300);
    room.fill(1_500, {}, reactionTo("$299"));
    room.add();
    room.fill(1_500, {}, reactionTo("$1800"));
    await room.sync(10, "$1000");

    expect(await search(room)).toEqual({ total: 1, mentions: [], isExact: true });
    expect(room.requests).toHaveLength(3);
});

test("seeing the latest messages marks nothing while unread ones may lie in the gap before them", async () => {
    const room = new FakeRoom();
    room.fill(50);
    await room.sync(10, "$5");
    const see = (): void => room.reading.markSeen(room.history, MAIN, room.history.timeline.live, new Set(["$49"]));

    see();
    expect(room.unread.of(room.history).total).toBe(10);

    await search(room);
    see();
    expect(room.unread.of(room.history).total).toBe(0);
    await expect.poll(() => receiptsOf(room)).toEqual(["m.read/$49"]);
});

test("history that the device cannot prove is not trusted, and is loaded again after the next sync", async () => {
    const room = new FakeRoom();
    room.fill(50);
    await room.sync(10, "$5");
    room.extra = { [UNPROVEN]: true };
    room.isHidden = (event) => event.event_id === "$20";

    expect(await search(room)).toMatchObject({ total: 43 });
    expect(room.unread.stateOf(room.history)).toBe("unchecked");
    room.reading.markSeen(room.history, MAIN, room.history.timeline.live, new Set(["$49"]));

    [room.extra, room.isHidden] = [{}, () => false];
    await room.sync(10);
    expect(await search(room)).toMatchObject({ total: 44, isExact: true });
    expect(room.history.timeline.live.events).toHaveLength(50);
});

test("a message with an unknown relation can be read", async () => {
    const room = new FakeRoom();
    room.fill(50);
    const id = room.add({ "m.relates_to": { rel_type: "org.example.about", event_id: "$3" } });
    await room.sync(10, "$49");

    room.reading.markSeen(room.history, MAIN, room.history.timeline.live, new Set([id]));

    expect(room.unread.of(room.history).total).toBe(0);
});

test("a message without its key stays unread, and so do later ones while the key is expected", async () => {
    const room = new FakeRoom();
    room.fill(5);
    const [locked, later] = [room.add({}, { type: "m.room.encrypted" }), room.add()];
    await room.sync(10, "$4");
    await room.history.held
        .find(locked)!
        .event.attemptDecryption({ decryptEvent: () => Promise.reject(new Error()) } as never);
    const unreadAfterSeeing = (...ids: string[]): number => {
        room.reading.markSeen(room.history, MAIN, room.history.timeline.live, new Set(ids));

        return room.unread.of(room.history).total;
    };

    expect(unreadAfterSeeing(locked, later)).toBe(2);

    onTestFinished(() => void vi.useRealTimers());
    vi.setSystemTime(Date.now() + 60_000);
    expect(unreadAfterSeeing(locked)).toBe(2);
    expect(unreadAfterSeeing(locked, later)).toBe(0);
});

test.each([
    [true, undefined],
    [false, "$6"],
])("in a large room, a critical message in a gap was confirmed: %s", async (isConfirmed, expected) => {
    const room = new FakeRoom(3_000);
    room.fill(6);
    const critical = room.add({ "io.alphorn.priority": "critical" }, { origin_server_ts: Date.now() });
    const confirmation = { ...reactionTo(critical, "✅"), origin_server_ts: Date.now() };
    if (isConfirmed) room.add({}, { ...confirmation, sender: ME });
    room.fill(200, {}, confirmation);
    await room.sync(10, "$5");
    const { history } = room;
    history.room.currentState.mayTriggerNotifOfType = () => true;

    await search(room);

    const find = () => unconfirmedCritical(history.room, history.news.live.events, history.held.reactions)?.eventId;
    await expect.poll(find).toBe(expected);
});

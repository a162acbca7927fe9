import { expect, test } from "vitest";
import { readerships, type MissingKeyReports } from "../src/client/timeline/readReceipts.ts";
import { MAIN } from "../src/model/history/unread.ts";
import { FakeRoom, ME } from "./fakeRoom.ts";

const NO_REPORTS = { unableToRead: () => [] } as unknown as MissingKeyReports;

/** `receipts` has the event that each user has read, and their thread. */
async function readers(room: FakeRoom, receipts: [user: string, id: string, thread?: string][], scope = MAIN) {
    await room.sync(5_000);
    const { history } = room;
    for (const [user, id, thread_id] of receipts)
        history.receipts.add({ [id]: { "m.read": { [user]: { thread_id } } } });

    const found = readerships(history, scope, history.timeline.live.events, NO_REPORTS, ({ kind }) => kind === "own");

    return Object.fromEntries([...found].map(([id, one]) => [id, one.readers]));
}

test("an edited message is read only by those who have read the edit", async () => {
    const room = new FakeRoom();
    const [earlier, dose] = [room.add({}, { sender: ME }), room.add({}, { sender: ME })];
    const change = { "m.new_content": { body: "5 mg" }, "m.relates_to": { rel_type: "m.replace", event_id: dose } };
    const edit = room.add(change, { sender: ME });

    const found = await readers(room, [
        ["@cem", dose],
        ["@ben", edit],
    ]);

    expect(found).toEqual({ [earlier]: ["@ben", "@cem"], [dose]: ["@ben"] });
});

test("a receipt in a thread says nothing about the room, and one in the room nothing about a thread", async () => {
    const room = new FakeRoom();
    const root = room.add({}, { sender: ME });
    const reply = room.add({ "m.relates_to": { rel_type: "m.thread", event_id: root } }, { sender: ME });
    const last = room.add({}, { sender: ME });
    const receipts: Parameters<typeof readers>[1] = [
        ["@thread", reply, root],
        ["@main", last, MAIN],
        ["@all", last],
    ];

    expect(await readers(room, receipts)).toEqual({ [root]: ["@main", "@all"], [last]: ["@main", "@all"] });
    expect(await readers(room, receipts, root)).toEqual({ [reply]: ["@all", "@thread"] });
});

test("a message keeps its readers when thousands react to it", async () => {
    const room = new FakeRoom();
    const news = room.add({}, { sender: ME });
    for (let reader = 0; reader < 3_000; reader++) room.add({}, { type: "m.reaction", sender: `@${reader}:x` });

    expect((await readers(room, []))[news]).toHaveLength(3_000);
});

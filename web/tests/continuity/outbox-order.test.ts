/** The order in which events leave, on a simulated clock. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
    type Content,
    DELETION,
    type NewEvent,
    RejectedError,
    RetryLaterError,
} from "../../src/continuity/outbox/item.ts";
import { Outbox } from "../../src/continuity/outbox/outbox.ts";
import { Sender } from "../../src/continuity/outbox/sender.ts";
import { ServerClock } from "../../src/continuity/serverClock.ts";
import { forwardContent } from "../../src/model/compose.ts";
import { sendingMarksOf } from "../../src/model/sendingMarks.ts";
import { advance, SimCluster } from "./simulation.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** An upload takes as many milliseconds as its content says. */
function rig() {
    const runtime = new SimCluster(1).runtime();
    let ids = 0;
    const outbox = new Outbox({ records: null, clock: new ServerClock(runtime), channel: null, id: () => `t${ids++}` });
    const sent: Content[] = [];
    const line = { isUp: true };

    const sender = new Sender(runtime, outbox, {
        send: async ({ content, sendAt }) => {
            if (!line.isUp) throw new TypeError("no node answers");
            if (sendAt) throw new RetryLaterError(60_000);
            return `$${sent.push(content)}`;
        },
        upload: async ({ content }) => {
            if (!line.isUp) throw new TypeError("no node answers");
            await new Promise((resolve) => setTimeout(resolve, Number(content.takesMs)));
            if (content.isTooLarge) throw new RejectedError("too-large", "");
            return content;
        },
        recall: async () => null,
    });
    sender.start(null, "");

    const say = (body: string, more: Content = {}, event: Partial<NewEvent> = {}) =>
        outbox.add({ roomId: "!r", type: "m.room.message", content: { body, ...more }, ...event });
    return {
        outbox,
        sender,
        sent,
        say,
        bodies: () => sent.map(({ body }) => body),
        marks: () => sent.map((content) => sendingMarksOf(content, Infinity)),
        file: (body: string, takesMs: number, more: Content = {}) =>
            say(body, { takesMs, ...more }, { attachments: [{ part: "file", name: body, blob: new Blob() }] }),
        connect: (isUp: boolean) => {
            line.isUp = isUp;
            sender.setConnected(isUp);
            sender.retryNow();
        },
    };
}

test("texts wait for an earlier photo, however long the device was offline", async () => {
    const { connect, file, say, bodies, marks } = rig();
    connect(false);
    const { createdAt } = await file("bed 5", 9_000);
    await say("sorry, the photo above is bed 6");
    await say("thanks");
    await advance(3_600_000);

    connect(true);
    await advance(9_500);
    expect(bodies()).toEqual(["bed 5", "sorry, the photo above is bed 6", "thanks"]);
    expect(marks()[1]).toEqual({ writtenAt: Math.round(createdAt) });
});

test("after ten seconds a text leaves, and names the file; later texts do not wait for it again", async () => {
    const { file, say, bodies, marks, sent } = rig();
    const { txnId } = await file("scan", 30_000);
    await say("help");
    await advance(9_999);
    expect(bodies()).toEqual([]);
    await advance(1);
    await say("now");
    await say("in a thread", { "m.relates_to": { rel_type: "m.thread", event_id: "$root" } });
    await advance(0);
    expect(bodies()).toEqual(["help", "now", "in a thread"]);

    await advance(20_000);
    expect(marks()).toEqual([{ earlierFiles: [txnId] }, { earlierFiles: [txnId] }, undefined, { id: txnId }]);
    expect(sent.map((content) => sendingMarksOf(forwardContent(content), Infinity)).filter(Boolean)).toEqual([]);
});

test("the ten seconds of a text are not counted again for each file, nor after an interruption", async () => {
    const { connect, file, say, bodies } = rig();
    await file("first", 4_000);
    await say("one");
    await file("second", 600_000);
    await say("two");
    await advance(6_000);
    connect(false);
    await advance(60_000);

    connect(true);
    await advance(3_999);
    expect(bodies()).toEqual(["first", "one"]);
    await advance(1);
    expect(bodies()).toEqual(["first", "one", "two"]);
});

test("an urgent text waits for no file, and takes earlier texts along", async () => {
    const { file, say, bodies } = rig();
    await file("scan", 30_000);
    await say("ordinary");
    await say("👍", {}, { type: "m.reaction" });
    await say("elsewhere", {}, { roomId: "!other" });
    await advance(0);
    expect(bodies()).toEqual(["👍", "elsewhere"]);

    await say("urgent", { "io.alphorn.priority": "urgent" });
    await advance(0);
    expect(bodies().slice(2)).toEqual(["ordinary", "urgent"]);
});

test("a file that is refused or taken back holds nothing up", async () => {
    const { outbox, file, say, bodies, marks } = rig();
    await file("large", 1_000, { isTooLarge: true });
    const wrong = await file("wrong", 30_000);
    await say("text");
    await advance(2_000);

    expect(await outbox.discard(wrong.txnId)).toBe(true);
    await advance(0);
    expect([bodies(), marks()]).toEqual([["text"], [undefined]]);
    await advance(60_000);
    expect(bodies()).toEqual(["text"]);
});

test("a deletion is held, can be undone meanwhile, and delays nothing; nor does scheduling", async () => {
    const { outbox, say, bodies } = rig();
    const held = { type: DELETION, holdMs: 6_000 };
    const [undone, kept] = [await say("undone", {}, held), await say("deletion", {}, held)];
    await say("scheduled", {}, { sendAt: Date.now() + 3_600_000 });
    await say("text");
    await advance(5_999);
    expect(bodies()).toEqual(["text"]);

    expect(await outbox.discard(undone.txnId)).toBe(true);
    await advance(1);
    expect(bodies()).toEqual(["text", "deletion"]);
    expect(await outbox.discard(kept.txnId)).toBe(false);
});

test("scheduling that the server puts off in many rooms holds up no text", async () => {
    const { say, bodies } = rig();
    for (let room = 0; room < 6; room++)
        await say("scheduled", {}, { roomId: `!${room}:x`, sendAt: Date.now() + 3_600_000 });
    await advance(1);

    await say("text");
    await advance(1);

    expect(bodies()).toEqual(["text"]);
});

test("a deletion that is hurried waits neither for its time nor for a file", async () => {
    const { outbox, sender, file, say, bodies } = rig();
    await file("scan", 30_000);
    const deletion = await say("deletion", {}, { type: DELETION, holdMs: 6_000 });

    await outbox.releaseHeld();
    sender.hurry([deletion]);
    await advance(0);
    expect(bodies()).toEqual(["deletion"]);
});

test("marks of other senders are validated", () => {
    const marks = (id: unknown, files: unknown, time: unknown) =>
        sendingMarksOf(
            { "io.alphorn.outbox_id": id, "io.alphorn.earlier_files": files, "io.alphorn.written_ts": time },
            1000,
        );

    expect(marks({}, "a", "5")).toBeUndefined();
    expect(marks("a".repeat(65), [1, null], 1001)).toBeUndefined();
    expect(marks(null, Array(500).fill("a"), -1)).toEqual({ earlierFiles: Array(10).fill("a") });
});

/** What users see of the events that they send, on a device that stores nothing. */
import { createClient } from "matrix-js-sdk";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Failure } from "../src/client/failures.ts";
import { SessionOutbox } from "../src/client/messages/outbox.ts";
import type { Session } from "../src/client/session/session.ts";
import type { Transport } from "../src/continuity/outbox/item.ts";
import { advance, memoryContinuity, SimCluster } from "./continuity/simulation.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function open(send: Transport["send"]) {
    /** The user's events that the server has, a page for each request. */
    const pages: object[] = [];
    const fetchFn = async () => Response.json(pages.shift() ?? { chunk: [] });
    const client = createClient({ baseUrl: "http://localhost", userId: "@me:localhost", fetchFn });
    const cluster = new SimCluster(1);
    const continuity = memoryContinuity(cluster);
    await continuity.start();
    const outbox = await SessionOutbox.open(continuity, { userId: "@me:localhost", deviceId: "D" } as Session);
    outbox.start(send, client);
    return {
        cluster,
        pages,
        outbox,
        states: () => outbox.getSnapshot().map(({ content, state }) => `${content.body}: ${state}`),
    };
}

const sayIn = (outbox: SessionOutbox, body: string): Promise<string> =>
    outbox.submit("!r", "m.room.message", { msgtype: "m.text", body });

test("messages are sent in order, and disappear from the outbox when they are in the timeline", async () => {
    const answers: ((eventId: string) => void)[] = [];
    const { outbox, states } = await open(() => new Promise((resolve) => answers.push(resolve)));
    const txnId = await sayIn(outbox, "one");
    await sayIn(outbox, "two");
    await advance(10);
    expect(states()).toEqual(["one: sending", "two: sending"]);
    expect(answers.length).toBe(1);
    answers[0]!("$1");
    await advance(10);
    expect(states()).toEqual(["one: sent", "two: sending"]);
    expect(answers.length).toBe(2);
    outbox.confirmEcho("$1", txnId);
    expect(states()).toEqual(["two: sending"]);
});

test("a refused message can be sent again or discarded", async () => {
    let closed = true;
    const { outbox, states } = await open(async () => {
        if (closed) throw new Failure("closed-room");
        return "$1";
    });
    const txnId = await sayIn(outbox, "one");
    await advance(10);
    expect(outbox.getSnapshot()).toMatchObject([{ state: "refused", refusal: "closed-room" }]);
    closed = false;
    await outbox.retry(txnId);
    await advance(10);
    expect(states()).toEqual(["one: sent"]);
    closed = true;
    const other = await sayIn(outbox, "two");
    await advance(10);
    expect(await outbox.discard(other)).toBe(true);
    expect(states()).toEqual(["one: sent"]);
});

test("a message waits while no node answers", async () => {
    const { cluster, outbox, states } = await open(async () => {
        if (cluster.node(0).state !== "up") throw new TypeError("no node answers");
        return "$1";
    });
    await advance(10);
    cluster.node(0).kill();
    await advance(20_000);
    await sayIn(outbox, "one");
    await advance(10);
    expect(states()).toEqual(["one: waiting"]);
    cluster.node(0).state = "up";
    await advance(20_000);
    expect(states()).toEqual(["one: sent"]);
});

test("a deletion removes the sent message whose echo was missed, and its edit that has not left", async () => {
    const { outbox, states } = await open((item) =>
        item.content.body === "one" ? Promise.resolve("$1") : new Promise(() => {}),
    );
    await sayIn(outbox, "one");
    await sayIn(outbox, "two");
    await outbox.submit("!r", "m.room.message", {
        body: "* one",
        "m.relates_to": { rel_type: "m.replace", event_id: "$1" },
    });
    await advance(10);
    expect(states()).toEqual(["one: sent", "two: sending", "* one: sending"]);

    outbox.follow({ kind: "deleted", roomId: "!r", eventId: "$1", deletion: null });
    await advance(10);
    expect(states()).toEqual(["two: sending"]);
});

test("a message that is taken back is deleted if the server has it, also behind an empty page", async () => {
    const sent: unknown[] = [];
    const { outbox, pages } = await open(async ({ content }) => {
        if (content.body === "wrong") throw new TypeError("the response is lost");
        return `$${sent.push(content.redacts ?? content.body)}`;
    });
    const txnId = await sayIn(outbox, "wrong");
    await advance(10);
    const event = (event_id: string, transaction_id: string) => ({ event_id, unsigned: { transaction_id } });
    pages.push({ chunk: [], end: "next" }, { chunk: [event("$other", "other"), event("$wrong", txnId)] });

    expect(await outbox.discard(txnId)).toBe(true);
    expect(outbox.unsent()).toMatchObject([{ isDeletion: true }]);
    await sayIn(outbox, "right");
    await expect.poll(() => advance(1_000).then(() => sent)).toEqual(["$wrong", "right"]);
});

test("signing out waits for a held deletion, and lists one that the server cannot take", async () => {
    const { cluster, outbox } = await open(async () => {
        if (cluster.node(0).state !== "up") throw new TypeError("no node answers");
        return "$deletion";
    });
    const remove = (redacts: string) => outbox.submit("!r", "m.room.redaction", { redacts }, { holdMs: 6_000 });
    await remove("$1");
    expect(outbox.unsent()).toMatchObject([{ isDeletion: true, isOnItsWay: true }]);
    await outbox.sendDeletions();
    expect(outbox.unsent()).toEqual([]);

    cluster.node(0).kill();
    await advance(20_000);
    await remove("$2");
    await outbox.sendDeletions();
    expect(outbox.unsent()).toMatchObject([{ isDeletion: true }]);
});

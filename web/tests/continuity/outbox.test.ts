import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { beforeEach, describe, expect, it } from "vitest";
import { ServerClock } from "../../src/continuity/serverClock.ts";
import { openSessionDatabase } from "../../src/continuity/sessionDatabase.ts";
import { type Content, RetryLaterError, RejectedError, type Transport } from "../../src/continuity/outbox/item.ts";
import { Outbox } from "../../src/continuity/outbox/outbox.ts";
import { OutboxRecords } from "../../src/continuity/outbox/records.ts";
import { type Locks, Sender } from "../../src/continuity/outbox/sender.ts";
import { OutboxCipher } from "../../src/continuity/outbox/cipher.ts";
import { browserRuntime } from "../../src/continuity/runtime.ts";

const runtime = browserRuntime();
const clock = new ServerClock(runtime);

/** A server that stores each transaction once, and can lose responses. */
class SimServer implements Transport {
    readonly log: { room: string; txnId: string; content: Content }[] = [];
    readonly attempts: string[] = [];
    up = true;
    loseAnswers = 0;
    refuse: ((content: Content) => RejectedError | RetryLaterError | null) | null = null;
    uploads = 0;
    /** How long each request takes. */
    delayMs = 1;

    async send({ roomId, txnId, content }: { roomId: string; type: string; content: Content; txnId: string }) {
        this.attempts.push(txnId);
        await new Promise((resolve) => setTimeout(resolve, this.delayMs));
        if (!this.up) throw new TypeError("no node answers");
        const no = this.refuse?.(content);
        if (no) throw no;
        let at = this.log.findIndex((one) => one.txnId === txnId);
        if (at < 0) at = this.log.push({ room: roomId, txnId, content }) - 1;
        if (this.loseAnswers-- > 0) throw new TypeError("connection reset");
        return `$${at}`;
    }

    async upload(item: { content: Content }, files: readonly { part: string; name: string; blob: Blob }[]) {
        if (!this.up) throw new TypeError("no node answers");
        this.uploads += 1;
        return { ...item.content, url: `mxc://x/${await files[0]?.blob.text()}` };
    }

    async recall({ txnId }: { txnId: string }) {
        if (!this.up) throw new TypeError("no node answers");
        const at = this.log.findIndex((one) => one.txnId === txnId);
        return at < 0 ? null : `$${at}`;
    }
}

class SimLocks implements Locks {
    #tail: Promise<unknown> = Promise.resolve();
    request(_name: string, _options: object, work: () => Promise<void>): Promise<unknown> {
        const run = this.#tail.then(work);
        this.#tail = run.catch(() => {});
        return run;
    }
}

/** An in-memory `BroadcastChannel`. */
class SimChannels {
    #all = new Set<{ onmessage: ((event: MessageEvent) => void) | null }>();
    open() {
        const all = this.#all;
        const one = {
            onmessage: null as ((event: MessageEvent) => void) | null,
            postMessage: () => {
                for (const other of all) if (other !== one) queueMicrotask(() => other.onmessage?.({} as MessageEvent));
            },
        };
        all.add(one);
        return one;
    }
}

let factory: IDBFactory;
let server: SimServer;
let locks: SimLocks;
let channels: SimChannels;
let ids = 0;

beforeEach(() => {
    factory = new IDBFactory();
    server = new SimServer();
    locks = new SimLocks();
    channels = new SimChannels();
});

/** A browser tab. `kill()` stops it immediately. */
async function tab(sends = true) {
    const database = await openSessionDatabase(factory, "@a:b", "DEV");
    const vault = await OutboxCipher.open(database);
    const records = new OutboxRecords(database, vault);
    const outbox = new Outbox({ records, clock, channel: channels.open(), id: () => `t${ids++}` });
    await outbox.load();
    const sender = new Sender(runtime, outbox, server);
    if (sends) sender.start(locks, "outbox");
    return { outbox, sender, database, records };
}

const text = (roomId: string, body: string) => ({
    roomId,
    type: "m.room.message",
    content: { msgtype: "m.text", body },
});
const until = (what: () => boolean) => expect.poll(what).toBe(true);
const bodies = (room = "!r") => server.log.filter((one) => one.room === room).map((one) => one.content.body);

describe("sending", () => {
    it("keeps the order in each room", async () => {
        const { outbox } = await tab();
        for (let n = 0; n < 20; n += 1) {
            await outbox.add(text("!r", `${n}`));
            await outbox.add(text("!s", `s${n}`));
        }
        await until(() => outbox.getSnapshot().unsent === 0);
        expect(bodies()).toEqual(Array.from({ length: 20 }, (_, n) => `${n}`));
        expect(bodies("!s")).toHaveLength(20);
    });

    it("waits while no node answers, and then sends everything once and in order", async () => {
        server.up = false;
        const { outbox, sender } = await tab();
        await Promise.all(["one", "two", "three"].map((body) => outbox.add(text("!r", body))));
        await until(() => server.attempts.length > 0 && outbox.getSnapshot().items[0]?.state === "waiting");
        expect(new Set(server.attempts).size).toBe(1);
        server.up = true;
        sender.retryNow();
        await until(() => outbox.getSnapshot().unsent === 0);
        expect(bodies()).toEqual(["one", "two", "three"]);
    });

    it("repeats with the same transaction id after a lost response", async () => {
        server.loseAnswers = 3;
        const { outbox, sender } = await tab();
        const item = await outbox.add(text("!r", "once"));
        await until(() => server.attempts.length > 0);
        while (outbox.getSnapshot().unsent > 0) {
            sender.retryNow();
            await new Promise((resolve) => setTimeout(resolve, 5));
        }
        expect(server.log).toHaveLength(1);
        expect(new Set(server.attempts)).toEqual(new Set([item.txnId]));
        expect(outbox.getSnapshot().items[0]).toMatchObject({ state: "sent", eventId: "$0" });
    });

    it("stores why an event was refused, and continues with the others", async () => {
        server.refuse = (content) => (content.body === "bad" ? new RejectedError("M_FORBIDDEN", "not here") : null);
        const { outbox } = await tab();
        const bad = await outbox.add(text("!r", "bad"));
        await outbox.add(text("!r", "good"));
        await until(() => outbox.getSnapshot().unsent === 0);
        expect(bodies()).toEqual(["good"]);
        expect(outbox.getSnapshot().items[0]).toMatchObject({ state: "refused", refusal: { errcode: "M_FORBIDDEN" } });
        server.refuse = null;
        expect(await outbox.retry(bad.txnId)).toBe(true);
        await until(() => server.log.length === 2);
        expect(server.log[1]?.txnId).toBe(bad.txnId);
    });

    it("waits as long as the server requires", async () => {
        const began = Date.now();
        let first = true;
        server.refuse = () => {
            if (!first) return null;
            first = false;
            return new RetryLaterError(1_200);
        };
        const { outbox } = await tab();
        await outbox.add(text("!r", "patient"));
        await until(() => server.log.length === 1);
        expect(Date.now() - began).toBeGreaterThanOrEqual(1_200);
    });
});

describe("unsent events", () => {
    it("survive a closed tab, with their order and ids", async () => {
        server.up = false;
        const first = await tab(false);
        const txns = [];
        for (const body of ["a", "b", "c"]) txns.push((await first.outbox.add(text("!r", body))).txnId);
        server.up = true;
        const second = await tab();
        await until(() => second.outbox.getSnapshot().unsent === 0);
        expect(bodies()).toEqual(["a", "b", "c"]);
        expect(server.log.map((one) => one.txnId)).toEqual(txns);
    });

    it("survive a tab that is killed between the server's acceptance and its response", async () => {
        const first = await tab();
        server.delayMs = 20;
        const sending = new Promise<void>((resolve) => {
            const real = server.send.bind(server);
            server.send = async (item) => {
                await real(item);
                resolve();
                return new Promise(() => {}); // the tab is gone
            };
        });
        await first.outbox.add(text("!r", "once"));
        await sending;
        locks = new SimLocks(); // the browser releases the lock of a closed tab
        server.send = SimServer.prototype.send.bind(server);
        const second = await tab();
        expect(second.outbox.getSnapshot().items[0]).toMatchObject({ tried: true });
        await until(() => second.outbox.getSnapshot().unsent === 0);
        expect(server.log).toHaveLength(1);
        expect(second.outbox.getSnapshot().items[0]?.eventId).toBe("$0");
    });

    it("can be withdrawn", async () => {
        const { outbox } = await tab(false);
        await outbox.add(text("!r", "one"));
        const two = await outbox.add(text("!r", "two"));
        expect(await outbox.discard(two.txnId)).toBe(true);
        const later = await tab();
        await until(() => later.outbox.getSnapshot().unsent === 0);
        expect(bodies()).toEqual(["one"]);
    });

    it("that were withdrawn after they may have been sent are redacted if they appear", async () => {
        server.loseAnswers = 1;
        const { outbox } = await tab();
        const item = await outbox.add(text("!r", "oh no"));
        await until(() => outbox.getSnapshot().items[0]?.state === "waiting" && server.attempts.length === 1);
        expect(await outbox.discard(item.txnId)).toBe(true);
        expect(outbox.getSnapshot().unsent).toBe(0);
        outbox.confirmEcho("$0", item.txnId);
        await until(() => server.log.length === 2);
        expect(server.log[1]?.content).toEqual({ redacts: "$0" });
        expect(server.attempts).toHaveLength(2);
    });

    it("that version 1.2 had sent or withdrawn lose their text when they are read", async () => {
        const { outbox, database } = await tab(false);
        for (const state of ["sent", "withdrawn"] as const) {
            const { order } = await outbox.add(text("!r", "diagnosis"));
            const { revision: _none, ...record } = (await database.get("outbox", order))!;
            await database.put("outbox", { ...record, state });
        }

        const { records } = await tab(false);
        expect((await records.all()).map(({ state, content }) => [state, content])).toEqual([
            ["sent", {}],
            ["withdrawn", {}],
        ]);
    });

    it("include a held deletion, which the next page sends at once", async () => {
        const deletion = { roomId: "!r", type: "m.room.redaction", content: { redacts: "$old" } };
        await (await tab(false)).outbox.add({ ...deletion, holdMs: 3_600_000 });

        await tab();
        await until(() => server.log[0]?.content.redacts === "$old");
    });

    it("are stored encrypted", async () => {
        const { outbox, database } = await tab(false);
        await outbox.add({
            ...text("!r", "geheim-im-klartext"),
            attachments: [{ part: "file", name: "geheim.txt", blob: new Blob(["inhalt-im-klartext"]) }],
        });
        const all = [
            ...(await database.getAll("outbox")),
            ...(await database.getAll("blobs")),
            ...(await database.getAll("keys")),
        ];
        const latin = (value: unknown): string =>
            value instanceof ArrayBuffer || ArrayBuffer.isView(value)
                ? Buffer.from(value instanceof ArrayBuffer ? value : value.buffer).toString("latin1")
                : value && typeof value === "object"
                  ? Object.values(value).map(latin).join(" ")
                  : String(value);
        expect(all.length).toBe(3);
        expect(all.map(latin).join(" ")).not.toMatch(/geheim|klartext/);
        const key = (all[2] as { key: CryptoKey }).key;
        await expect(crypto.subtle.exportKey("raw", key)).rejects.toThrow();
    });

    it("include their files, which are uploaded once", async () => {
        server.up = false;
        const first = await tab(false);
        await first.outbox.add({
            ...text("!r", "file"),
            attachments: [{ part: "file", name: "a.txt", blob: new Blob(["bytes"]) }],
        });
        server.up = true;
        server.loseAnswers = 1;
        const second = await tab();
        await until(() => server.attempts.length > 0);
        while (second.outbox.getSnapshot().unsent > 0) {
            second.sender.retryNow();
            await new Promise((resolve) => setTimeout(resolve, 5));
        }
        expect(server.log[0]?.content.url).toBe("mxc://x/bytes");
        expect(server.uploads).toBe(1);
    });
});

describe("two tabs", () => {
    it("send everything once, and show the same", async () => {
        const one = await tab();
        const two = await tab();
        const adding = [];
        for (let n = 0; n < 10; n += 1)
            adding.push(one.outbox.add(text("!r", `a${n}`)), two.outbox.add(text("!r", `b${n}`)));
        await Promise.all(adding);
        await until(() => one.outbox.getSnapshot().unsent === 0 && two.outbox.getSnapshot().unsent === 0);
        expect(server.log).toHaveLength(20);
        expect(bodies().filter((body) => String(body).startsWith("a"))).toEqual(
            Array.from({ length: 10 }, (_, n) => `a${n}`),
        );
        const shown = (outbox: Outbox) =>
            outbox.getSnapshot().items.map(({ txnId, state, eventId }) => ({ txnId, state, eventId }));
        await until(() => JSON.stringify(shown(one.outbox)) === JSON.stringify(shown(two.outbox)));
    });

    it("continue when the sending tab is closed", async () => {
        const one = await tab();
        const two = await tab();
        one.sender.stop();
        await one.outbox.add(text("!r", "from the first"));
        await until(() => server.log.length === 1 && two.outbox.getSnapshot().unsent === 0);
    });
});

describe("echoes", () => {
    it("remove sent events by transaction id or event id, before or after the response", async () => {
        const { outbox } = await tab();
        const one = await outbox.add(text("!r", "one"));
        expect(outbox.confirmEcho("$0", one.txnId)).toBe(true);
        await until(() => server.log.length <= 1 && outbox.getSnapshot().items.length === 0);
        const two = await outbox.add(text("!r", "two"));
        await until(() => outbox.getSnapshot().items[0]?.state === "sent");
        const eventId = outbox.getSnapshot().items[0]?.eventId as string;
        expect(outbox.confirmEcho(eventId, undefined)).toBe(true);
        expect(outbox.getSnapshot().items).toEqual([]);
        expect(outbox.confirmEcho(eventId, two.txnId)).toBe(false);
        expect((await tab(false)).outbox.getSnapshot().items).toEqual([]);
    });
});

describe("a full device", () => {
    it("loses old history first; if that is not enough, the event stays in memory and is marked", async () => {
        const { records } = await tab(false);
        const full = Object.assign(Object.create(records) as OutboxRecords, {
            add: () => Promise.reject(new DOMException("full", "QuotaExceededError")),
        });
        let asked = 0;
        const outbox = new Outbox({
            records: full,
            clock,
            channel: null,
            id: () => `q${ids++}`,
            freeSpace: async () => {
                asked++;
                return true;
            },
        });
        const item = await outbox.add(text("!r", "still sent"));
        expect(item.persisted).toBe(false);
        expect(asked).toBe(1);
        const sender = new Sender(runtime, outbox, server);
        sender.start(null, "");
        await until(() => server.log.length === 1 && outbox.getSnapshot().unsent === 0);
    });

    it("stores events later, in their order, when there is space", async () => {
        const { records } = await tab(false);
        let full = false;
        const sometimes = Object.assign(Object.create(records) as OutboxRecords, {
            add: (...given: Parameters<OutboxRecords["add"]>) =>
                full ? Promise.reject(new DOMException("full", "QuotaExceededError")) : records.add(...given),
        });
        const outbox = new Outbox({ records: sometimes, clock, channel: null, id: () => `k${ids++}` });
        await outbox.add(text("!r", "one"));
        full = true;
        await outbox.add(text("!r", "two"));
        await outbox.add({
            ...text("!r", "three"),
            attachments: [{ part: "file", name: "three.txt", blob: new Blob(["3"]) }],
        });
        expect(await outbox.persistUnsaved()).toBe(false);
        full = false;
        await outbox.add(text("!r", "four"));
        expect(await outbox.persistUnsaved()).toBe(true);
        expect(outbox.getSnapshot().items.every((item) => item.persisted)).toBe(true);
        // Another page reads all of them in their order.
        const again = await tab(false);
        const items = again.outbox.getSnapshot().items;
        expect(items.map((item) => item.content.body)).toEqual(["one", "two", "three", "four"]);
        const [file] = await again.outbox.files(items[2]!);
        expect(await file?.blob.text()).toBe("3");
    });
});

import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { beforeEach, describe, expect, it } from "vitest";
import { NodeAddresses } from "../../src/continuity/nodeAddresses.ts";
import { ServerClock } from "../../src/continuity/serverClock.ts";
import { failoverFetch, type Fetch } from "../../src/continuity/failover.ts";
import { ResponseCache } from "../../src/continuity/history/responseCache.ts";
import { FileCache, type FileRequestInit } from "../../src/continuity/history/fileCache.ts";
import { History, UNPROVEN, type LivePart, type Page } from "../../src/continuity/history/history.ts";
import { SyncJournal } from "../../src/continuity/history/syncJournal.ts";
import { offlineFetch } from "../../src/continuity/history/offlineFetch.ts";
import { openSessionDatabase, type SessionDatabase } from "../../src/continuity/sessionDatabase.ts";
import { NodeSelector } from "../../src/continuity/nodeSelector.ts";
import { SimCache } from "./simCache.ts";
import { SimCluster } from "./simulation.ts";

let fileCache = new SimCache();
const ROOM = "!r:b";
let database: SessionDatabase;
let now = 1;

beforeEach(async () => {
    database = await openSessionDatabase(new IDBFactory(), "@a:b", "DEV");
});

const event = (n: number, more: object = {}) => ({
    event_id: `$${n}`,
    type: "m.room.encrypted",
    sender: "@x:b",
    content: { ciphertext: `c${n}` },
    ...more,
});
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => event(from + at));
const afterGap = (from: number, to: number): LivePart => ({
    events: range(from, to),
    token: `t${from}`,
    previous: null,
});
const live = (from: number, to: number): LivePart => ({ ...afterGap(from, to), previous: `$${from - 1}` });
const ids = (page: Page | null) => page?.chunk.map((one) => one.event_id);

/** A room of 100 events on a server that returns ten at a time. Token tN is before event N. */
function serverPage(from: string): Page {
    const before = Number(from.slice(1));
    const chunk = range(Math.max(0, before - 10), before - 1).reverse();
    const end = before - 10 > 0 ? `t${before - 10}` : undefined;
    return { chunk, state: [], start: from, ...(end ? { end } : {}) };
}

describe("history", () => {
    it("writes deferred events of many rooms later, or as soon as the room is used", async () => {
        const history = new History(database, () => now++);
        history.deferLive(ROOM, afterGap(80, 89));
        history.deferLive("!other:b", afterGap(0, 3));
        expect(await history.size()).toBe(0);
        // The deferred events are written first, without a gap.
        await history.addLive(ROOM, live(90, 99));
        await history.addOlder(ROOM, "t80", serverPage("t80"));
        expect(ids(await history.readOlder(ROOM, "t90", 10))).toEqual(
            range(80, 89)
                .reverse()
                .map((one) => one.event_id),
        );
        const before = await history.size();
        expect(await history.writeNextDeferred()).toBe(true);
        expect(await history.size()).toBeGreaterThan(before);
        expect(await history.writeNextDeferred()).toBe(false);
    });

    it("drops deferred events of a room that was left", async () => {
        const history = new History(database, () => now++);
        history.deferLive(ROOM, afterGap(0, 9));
        await history.deleteRoom(ROOM);
        expect(await history.writeNextDeferred()).toBe(false);
        expect(await history.size()).toBe(0);
    });

    it("responds to tokens like the server, page after page", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(90, 99));
        await history.addOlder(ROOM, "t90", serverPage("t90"));
        await history.addOlder(ROOM, "t80", serverPage("t80"));
        const first = await history.readOlder(ROOM, "t90", 10);
        expect(first).toEqual(serverPage("t90"));
        expect(await history.readOlder(ROOM, "t80", 10)).toEqual(serverPage("t80"));
        expect(await history.readOlder(ROOM, "t70", 10)).toBeNull();
        expect(await history.readOlder("!other", "t90", 10)).toBeNull();
    });

    it("continues from a newer token through live events", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(80, 89));
        await history.addOlder(ROOM, "t80", serverPage("t80"));
        await history.addLive(ROOM, live(90, 95));
        await history.addLive(ROOM, live(96, 99));
        expect(ids(await history.readOlder(ROOM, "t96", 3))).toEqual(["$95", "$94", "$93", "$92", "$91", "$90"]);
        expect(ids(await history.readOlder(ROOM, "t90", 30))).toEqual(
            range(70, 89)
                .reverse()
                .map((one) => one.event_id),
        );
    });

    it("closes a gap when paging reaches older events", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(50, 59));
        await history.addLive(ROOM, afterGap(75, 79));
        expect(await history.readOlder(ROOM, "t75", 10)).toBeNull();
        await history.addOlder(ROOM, "t75", serverPage("t75"));
        await history.addOlder(ROOM, "t65", serverPage("t65"));
        expect(ids(await history.readOlder(ROOM, "t75", 10))).toEqual(
            range(65, 74)
                .reverse()
                .map((one) => one.event_id),
        );
        expect(ids(await history.readOlder(ROOM, "t65", 100))).toEqual(
            range(50, 64)
                .reverse()
                .map((one) => one.event_id),
        );
    });

    it("limits its size, and deletes the least recently used segments", async () => {
        const history = new History(database, () => now++, 6_000);
        for (let n = 0; n < 10; n += 1) {
            await history.addLive(`!room${n}`, afterGap(0, 9));
        }
        expect(await history.size()).toBeLessThanOrEqual(6_000);
        await history.addOlder("!room9", "t0", { chunk: [event(-1)], state: [], start: "t0", end: "t-1" });
        expect(ids(await history.readOlder("!room9", "t0", 10))).toEqual(["$-1"]);
        await history.addOlder("!room0", "t0", { chunk: [event(-1)], state: [], start: "t0", end: "t-1" });
        expect(await history.readOlder("!room0", "t0", 10)).toBeNull();
    });

    it("reports the beginning of a room only if the server did", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(15, 19));
        await history.addLive(ROOM, live(20, 24));
        await history.addOlder(ROOM, "t15", serverPage("t15"));
        // Only up to the last token, because later events would be returned twice.
        expect(await history.readOlder(ROOM, "t20", 60)).toMatchObject({ end: "t5" });
        await history.addOlder(ROOM, "t5", serverPage("t5"));
        const all = await history.readOlder(ROOM, "t20", 60);
        expect(ids(all)).toEqual(
            range(0, 19)
                .reverse()
                .map((one) => one.event_id),
        );
        expect(all).not.toHaveProperty("end");
    });

    it("does not report a beginning where an older segment was deleted", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(50, 59));
        await history.addLive(ROOM, afterGap(65, 69));
        await history.addLive(ROOM, live(70, 74));
        await history.addOlder(ROOM, "t65", serverPage("t65"));
        expect(ids(await history.readOlder(ROOM, "t70", 60))).toHaveLength(20);
        await history.shrink((await history.size()) - 1);
        expect(await history.readOlder(ROOM, "t65", 60)).toBeNull();
        expect(ids(await history.readOlder(ROOM, "t70", 60))).toEqual(
            range(65, 69)
                .reverse()
                .map((one) => one.event_id),
        );
        expect(await history.readOlder(ROOM, "t70", 60)).toMatchObject({ end: "t65" });
    });

    it("does not take events for neighbours after a write that was lost", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(10, 19));
        await history.addLive(ROOM, live(30, 39));
        await history.addLive(ROOM, live(40, 44));

        expect(await history.readOlder(ROOM, "t40", 60)).toMatchObject({ chunk: range(30, 39).reverse(), end: "t30" });
        expect(await history.readOlder(ROOM, "t30", 60)).toBeNull();
    });

    it("marks the history of version 1.1 as unproven, and repairs its hidden gaps with the server's pages", async () => {
        const stored = [...range(10, 19), ...range(25, 34)];
        const rows = stored.map((one, place) => ({ room: ROOM, segment: 1, place, id: one.event_id, event: one }));
        for (const row of rows) await database.put("events", row);
        await database.put("segments", {
            room: ROOM,
            segment: 1,
            first: 0,
            last: 19,
            before: null,
            bytes: 1,
            usedAt: 1,
        });
        for (const [token, place] of Object.entries({ t10: 0, t25: 10, t30: 15 }))
            await database.put("tokens", { room: ROOM, token, segment: 1, place });
        const history = new History(database, () => now++);

        const before = await history.readOlder(ROOM, "t30", 60);
        expect(before).toMatchObject({ chunk: stored.slice(0, 15).reverse(), [UNPROVEN]: true });

        await history.addOlder(ROOM, "t30", serverPage("t30"));
        await history.addOlder(ROOM, "t20", serverPage("t20"));
        const repaired = await history.readOlder(ROOM, "t30", 60);
        expect(repaired).toEqual({ chunk: range(10, 29).reverse(), state: [], start: "t30", end: "t10" });
    });

    it("redacts a stored event whose deletion is found in a gap", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(0, 3));
        await history.addLive(ROOM, afterGap(5, 6));
        const deletion = event(4, { type: "m.room.redaction", content: { redacts: "$1" } });
        await history.addOlder(ROOM, "t5", { chunk: [deletion, event(3)], state: [], start: "t5", end: "t3" });

        const page = await history.readOlder(ROOM, "t5", 10);
        expect(page?.chunk.find((one) => one.event_id === "$1")?.content).toEqual({});
    });

    it("redacts stored events", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(0, 3));
        await history.addLive(ROOM, live(4, 5));
        await history.addLive(ROOM, {
            events: [{ event_id: "$r", type: "m.room.redaction", redacts: "$2", content: {} }],
            token: null,
            previous: "$5",
        });
        const page = await history.readOlder(ROOM, "t4", 10);
        expect(page?.chunk.find((one) => one.event_id === "$2")?.content).toEqual({});
        await history.deleteRoom(ROOM);
        expect(await history.readOlder(ROOM, "t4", 10)).toBeNull();
    });

    it("includes the members of a page", async () => {
        const history = new History(database, () => now++);
        await history.addLive(ROOM, afterGap(20, 29));
        const member = { event_id: "$m", type: "m.room.member", state_key: "@x:b", content: { displayname: "X" } };
        await history.addOlder(ROOM, "t20", { ...serverPage("t20"), state: [member] });
        expect((await history.readOlder(ROOM, "t20", 10))?.state).toEqual([member]);
    });
});

describe("without a server", () => {
    /** The requests of a starting client, in order. */
    function client(cluster: SimCluster): { fetch: Fetch; nodeSelector: NodeSelector; stop: () => void } {
        const runtime = cluster.runtime();
        const addresses = new NodeAddresses(runtime, "http://node1", null);
        const nodeSelector = new NodeSelector(runtime, addresses, new ServerClock(runtime));
        nodeSelector.start();
        const parts = {
            runtime,
            addresses,
            nodeSelector,
            responses: new ResponseCache(database),
            journal: new SyncJournal(database),
            history: new History(database, () => now++),
            files: new FileCache(async () => fileCache),
        };
        return {
            fetch: offlineFetch(parts, failoverFetch(runtime, addresses, nodeSelector)),
            nodeSelector,
            stop: () => nodeSelector.stop(),
        };
    }
    const base = "http://node1/_matrix/client/v3";
    const json = async (response: Promise<Response>) => (await response).json() as Promise<Record<string, unknown>>;

    it("a client starts, receives the latest sync responses, and loads older messages", async () => {
        const cluster = new SimCluster();
        cluster.handler = (_, path) => {
            if (path.includes("/pushrules/")) return Response.json({ global: {} });
            const since = /since=s(\d+)/.exec(path)?.[1];
            if (path.includes("/messages")) return Response.json(serverPage(/from=(t\d+)/.exec(path)?.[1] ?? ""));
            if (since === undefined || Number(since) > 2) return new Promise(() => {});
            const timeline = {
                events: range(90 + Number(since), 90 + Number(since)),
                prev_batch: `t${90 + Number(since)}`,
            };
            return Response.json({
                next_batch: `s${Number(since) + 1}`,
                rooms: { join: { [ROOM]: { timeline: { ...timeline, limited: since === "0" } } } },
                to_device: { events: [{ type: "m.room.encrypted", content: { n: since } }] },
            });
        };
        const online = client(cluster);
        await online.fetch(`${base}/pushrules/`);
        for (const since of ["s0", "s1", "s2"]) await online.fetch(`${base}/sync?since=${since}&timeout=30000`);
        await new History(database, () => now).addLive(ROOM, afterGap(90, 92));
        await online.fetch(`${base}/rooms/${encodeURIComponent(ROOM)}/messages?from=t90&dir=b&limit=10`);
        await expect.poll(() => new History(database, () => now).readOlder(ROOM, "t90", 10)).not.toBeNull();
        online.stop();
        for (const node of cluster.nodes) node.kill();

        const offline = client(cluster);
        expect(await json(offline.fetch(`${base}/pushrules/`))).toEqual({ global: {} });
        // The SDK last wrote its store at s1.
        const second = await json(offline.fetch(`${base}/sync?since=s1&timeout=0`));
        expect(second).toMatchObject({
            next_batch: "s2",
            rooms: { join: { [ROOM]: { timeline: { events: [{ event_id: "$91" }] } } } },
        });
        // The previous page has processed this response: its messages to the device must not be repeated.
        expect(second.to_device).toBeUndefined();
        const third = await json(offline.fetch(`${base}/sync?since=s2&timeout=30000`));
        // The previous page may not have processed the last response.
        expect(third).toMatchObject({ next_batch: "s3", to_device: { events: [{}] } });
        const page = await json(
            offline.fetch(`${base}/rooms/${encodeURIComponent(ROOM)}/messages?from=t90&dir=b&limit=10`),
        );
        expect((page.chunk as unknown[]).length).toBe(10);
        // The next request waits for a node.
        const waiting = offline.fetch(`${base}/sync?since=s3&timeout=30000`);
        cluster.handler = () => Response.json({ next_batch: "s4" });
        cluster.node(0).state = "up";
        expect(await json(waiting)).toMatchObject({ next_batch: "s4" });
        offline.stop();
    });

    it("an opened file can be opened again, and is requested from a node once it is a day old", async () => {
        fileCache = new SimCache();
        const cluster = new SimCluster();
        const path = "/_matrix/client/v1/media/download/b/x";
        const file = (body: string) => new Response(body, { headers: { "content-length": String(body.length) } });
        const stored = async () => (await new FileCache(async () => fileCache).get(path))?.text();
        const storeOld = () => new FileCache(async () => fileCache).writer(path, "profile", 0)(file("old"));
        const read = async (init: FileRequestInit = { keptFor: "profile" }) => {
            const { fetch, stop } = client(cluster);
            return (await fetch(`http://node1${path}`, init).finally(stop)).text();
        };

        cluster.handler = () => file("first");
        expect(await read({})).toBe("first");
        await storeOld();
        expect(await read()).toBe("first");
        await expect.poll(stored).toBe("first");

        cluster.handler = () => file("second");
        expect(await read()).toBe("first");
        expect(await read({})).toBe("second");

        await storeOld();
        cluster.handler = () => new Response("deleted", { status: 404 });
        expect(await read()).toBe("deleted");
        await expect.poll(stored).toBeUndefined();

        await storeOld();
        for (const node of cluster.nodes) node.kill();
        expect(await read()).toBe("old");
    });

    it("the size of stored files is limited", async () => {
        const cache = new SimCache();
        const files = new FileCache(async () => cache, 25);
        const file = () => new Response("0123456789", { headers: { "content-length": "10" } });
        for (const name of ["a", "b", "c"]) await files.writer(`/${name}`, "profile", 0)(file());
        expect(await files.get("/a")).toBeNull();
        expect(await (await files.get("/c"))?.text()).toBe("0123456789");
    });

    it("requests without a stored response fail like without a network", async () => {
        const cluster = new SimCluster(1);
        cluster.node(0).kill();
        const { fetch, stop } = client(cluster);
        await expect(fetch(`${base}/rooms/${ROOM}/messages?from=t1&dir=b`)).rejects.toThrow("no node answers");
        stop();
    });
});

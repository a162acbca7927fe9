import "fake-indexeddb/auto";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { NodeAddresses, parseNodes } from "../../src/continuity/nodeAddresses.ts";
import { ServerClock } from "../../src/continuity/serverClock.ts";
import { failoverFetch, type Fetch } from "../../src/continuity/failover.ts";
import { NodeSelector } from "../../src/continuity/nodeSelector.ts";
import { advance, SimCluster } from "./simulation.ts";

const HOME = "http://node1";
const SYNC = `${HOME}/_matrix/client/v3/sync?since=s1`;

interface Rig {
    cluster: SimCluster;
    nodeSelector: NodeSelector;
    fetch: Fetch;
    addresses: NodeAddresses;
    clock: ServerClock;
}

async function rig(size = 3): Promise<Rig> {
    const cluster = new SimCluster(size);
    const runtime = cluster.runtime();
    const addresses = new NodeAddresses(runtime, HOME, null);
    const clock = new ServerClock(runtime);
    const nodeSelector = new NodeSelector(runtime, addresses, clock);
    nodeSelector.start();
    await advance(50);
    return { cluster, nodeSelector, addresses, clock, fetch: failoverFetch(runtime, addresses, nodeSelector) };
}

/** Sync requests that the test answers. */
function longPoll(cluster: SimCluster): { polls: string[]; answer: () => void } {
    const polls: string[] = [];
    let answer = (): void => {};
    cluster.handler = (node, path) => {
        if (!path.includes("/sync")) return Response.json({ by: node.url });
        polls.push(node.url);
        return new Promise((resolve) => {
            answer = () => resolve(Response.json({ next_batch: "s2", by: node.url }));
        });
    };
    return { polls, answer: () => answer() };
}

let rigs: Rig[] = [];
async function made(size?: number): Promise<Rig> {
    const one = await rig(size);
    rigs.push(one);
    return one;
}

beforeEach(() => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
});
afterEach(() => {
    for (const one of rigs) one.nodeSelector.stop();
    rigs = [];
    vi.useRealTimers();
});

describe("a node with many clients", () => {
    async function crowded() {
        const one = await made();
        one.cluster.probeIntervalMs = 60_000;
        one.cluster.handler = (_node, path) => (path.includes("/send/") ? Response.json({}) : new Promise(() => {}));
        void one.fetch(SYNC);
        void one.fetch(`${HOME}/_matrix/client/v3/rooms/!a/read_markers`, { method: "POST" });
        await advance(1_000);
        return one;
    }

    it("is probed less often, but left within seconds if it freezes", async () => {
        const { cluster, nodeSelector } = await crowded();
        cluster.node(0).asked.length = 0;
        await advance(12_000);
        expect(cluster.node(0).asked).toHaveLength(2);

        cluster.node(0).state = "frozen";
        await advance(7_000);
        expect(nodeSelector.current).toMatch(/node[23]/);
    });

    it("is left as fast as any other if a message waits for it", async () => {
        const { cluster, fetch } = await crowded();
        const sent = vi.fn();
        cluster.node(0).state = "frozen";
        void fetch(`${HOME}/_matrix/client/v3/rooms/!a/send/m.room.message/1`, { method: "PUT" }).then(sent);

        await advance(1_600);
        expect(sent).toHaveBeenCalled();
    });
});

it("probes a single node rarely while it answers other requests", async () => {
    const { cluster, fetch } = await made(1);
    const probes = () => cluster.node(0).asked.filter((request) => request.endsWith("/nodes")).length;
    for (let second = 0; second < 40; second++) {
        void fetch(SYNC);
        await advance(1_000);
    }
    expect(probes()).toBe(2);

    await advance(6_000);
    expect(probes()).toBe(3);
});

describe("a failed node", () => {
    it("is left immediately, and the long poll continues on another one", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        const { polls, answer } = longPoll(cluster);
        const sync = fetch(SYNC);
        await advance(100);
        cluster.node(0).kill();
        await advance(100);
        expect(polls).toHaveLength(2);
        expect(polls[1]).not.toBe(HOME);
        expect(nodeSelector.current).toBe(polls[1]);
        answer();
        await advance(20);
        await expect((await sync).json()).resolves.toMatchObject({ next_batch: "s2" });
        expect(nodeSelector.status.getSnapshot()).toMatchObject({
            state: "ok",
            switchCount: 1,
            lastSwitch: { from: "A" },
        });
    });

    it("is noticed within two seconds even if it only hangs", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        const { polls } = longPoll(cluster);
        void fetch(SYNC).catch(() => {});
        for (const offset of [0, 350, 650]) {
            await advance(3_000 + offset);
            const at = cluster.nodes.find((node) => node.url === nodeSelector.current);
            if (!at) throw new Error("no node");
            const before = polls.length;
            at.state = "frozen";
            await advance(2_000);
            expect(nodeSelector.current).not.toBe(at.url);
            expect(polls.length).toBe(before + 1);
            at.state = "up";
            await advance(11_000);
        }
    });

    it("is not used again when it returns", async () => {
        const { cluster, nodeSelector } = await made();
        cluster.node(0).kill();
        await advance(3_000);
        const second = nodeSelector.current;
        cluster.node(0).state = "up";
        await advance(60_000);
        expect(nodeSelector.current).toBe(second);
        expect(nodeSelector.status.getSnapshot().switchCount).toBe(1);
    });

    it("receives requests that must not be repeated only once", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        let made_ = 0;
        cluster.handler = (node) => {
            made_ += 1;
            node.kill();
            return Response.json({});
        };
        const creating = fetch(`${HOME}/_matrix/client/v3/createRoom`, { method: "POST", body: "{}" });
        const outcome = expect(creating).rejects.toThrow(TypeError);
        await advance(3_000);
        await outcome;
        expect(made_).toBe(1);
        expect(nodeSelector.current).not.toBe(HOME);
    });

    it("receives PUT requests with a transaction id until one succeeds", async () => {
        const { cluster, fetch } = await made();
        const seen: string[] = [];
        cluster.handler = (node, path) => {
            seen.push(path);
            if (node.url === HOME) node.kill();
            return Response.json({ event_id: "$1" });
        };
        const sending = fetch(`${HOME}/_matrix/client/v3/rooms/!r/send/m.room.message/t1`, {
            method: "PUT",
            body: "{}",
        });
        await advance(500);
        await expect((await sending).json()).resolves.toEqual({ event_id: "$1" });
        expect(new Set(seen).size).toBe(1);
        expect(seen).toHaveLength(2);
    });

    it("behind a proxy (502 without a Matrix error) is left", async () => {
        const { cluster, fetch } = await made();
        cluster.handler = (node) =>
            node.url === HOME ? new Response("bad gateway", { status: 502 }) : Response.json({ ok: 1 });
        const asking = fetch(`${HOME}/_matrix/client/v3/account/whoami`);
        await advance(200);
        expect((await asking).status).toBe(200);
    });
});

describe("without any node", () => {
    it("the status changes after three seconds, and the poll continues when one returns", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        const { polls, answer } = longPoll(cluster);
        const sync = fetch(SYNC);
        await advance(100);
        for (const node of cluster.nodes) node.kill();
        const began = Date.now();
        await advance(900);
        expect(nodeSelector.status.getSnapshot().state).toBe("ok");
        await advance(1_000);
        expect(nodeSelector.status.getSnapshot().state).toBe("changing");
        await advance(1_500);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "offline" });
        expect(Math.abs(nodeSelector.status.getSnapshot().since - began)).toBeLessThan(50);
        await advance(60_000);
        cluster.node(2).state = "up";
        await advance(1_500);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "ok", recovery: { after: "offline" } });
        expect(polls.at(-1)).toBe("http://node3");
        answer();
        await advance(20);
        expect((await sync).status).toBe(200);
    });

    it("interactive requests fail after a short time", async () => {
        const { cluster, fetch } = await made();
        for (const node of cluster.nodes) node.kill();
        await advance(5_000);
        const asking = expect(fetch(`${HOME}/_matrix/client/v3/rooms/!r/messages`)).rejects.toThrow("no node answers");
        await advance(4_100);
        await asking;
    });

    it("waiting requests can be cancelled", async () => {
        const { cluster, fetch } = await made();
        for (const node of cluster.nodes) node.kill();
        await advance(5_000);
        const control = new AbortController();
        const asking = expect(fetch(SYNC, { signal: control.signal })).rejects.toMatchObject({ name: "AbortError" });
        control.abort();
        await advance(1);
        await asking;
    });
});

describe("a cluster without writes", () => {
    const refusal = (): Response =>
        Response.json(
            { errcode: "IO.ALPHORN.WRITES_UNAVAILABLE", error: "" },
            { status: 503, headers: { "retry-after": "1" } },
        );

    it("is reported as paused, without trying other nodes", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        cluster.handler = refusal;
        for (const node of cluster.nodes) node.ready = false;
        const sending = fetch(`${HOME}/_matrix/client/v3/rooms/!r/send/m.room.message/t1`, {
            method: "PUT",
            body: "{}",
        });
        await advance(100);
        expect((await sending).status).toBe(503);
        await advance(2_000);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "paused", switchCount: 0 });
        expect(nodeSelector.current).toBe(HOME);
        for (const node of cluster.nodes) node.ready = true;
        await advance(1_000);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "ok", recovery: { after: "paused" } });
    });

    it("is not reported while a new leader is elected", async () => {
        const { cluster, nodeSelector } = await made();
        for (const node of cluster.nodes) node.ready = false;
        await advance(1_300);
        for (const node of cluster.nodes) node.ready = true;
        await advance(3_000);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "ok", recovery: null });
    });

    it("may be a single node's problem: another one that can write is used", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        cluster.node(0).ready = false;
        cluster.handler = (node) => (node.url === HOME ? refusal() : Response.json({ event_id: "$1" }));
        const sending = fetch(`${HOME}/_matrix/client/v3/rooms/!r/send/m.room.message/t1`, {
            method: "PUT",
            body: "{}",
        });
        await advance(200);
        expect((await sending).status).toBe(200);
        expect(nodeSelector.current).not.toBe(HOME);
    });
});

describe("a node that shuts down", () => {
    it("loses its clients within a second, and finishes their requests", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        const { polls } = longPoll(cluster);
        void fetch(SYNC).catch(() => {});
        await advance(100);
        cluster.node(0).ready = false;
        await advance(1_000);
        expect(polls).toHaveLength(2);
        expect(nodeSelector.status.getSnapshot()).toMatchObject({ state: "ok", lastSwitch: { announced: true } });
    });
});

describe("errors that are not the node's fault", () => {
    it("429 is returned to the caller", async () => {
        const { cluster, fetch } = await made();
        let asked = 0;
        cluster.handler = () => {
            asked += 1;
            return Response.json({ errcode: "M_LIMIT_EXCEEDED", retry_after_ms: 500 }, { status: 429 });
        };
        const asking = fetch(`${HOME}/_matrix/client/v3/rooms/!r/send/m.room.message/t1`, {
            method: "PUT",
            body: "{}",
        });
        await advance(100);
        expect((await asking).status).toBe(429);
        expect(asked).toBe(1);
    });

    it("a node that is behind does not end a session that another node knows", async () => {
        const { cluster, nodeSelector, fetch } = await made();
        cluster.handler = (node) =>
            node.url === HOME
                ? Response.json({ errcode: "M_UNKNOWN_TOKEN", error: "" }, { status: 401 })
                : Response.json({});
        const asking = fetch(`${HOME}/_matrix/client/v3/profile/@a:b`, { headers: { Authorization: "Bearer x" } });
        await advance(300);
        expect((await asking).status).toBe(200);
        expect(nodeSelector.current).not.toBe(HOME);
    });

    it("a session that no node knows ends", async () => {
        const { cluster, fetch } = await made();
        cluster.handler = () => Response.json({ errcode: "M_UNKNOWN_TOKEN", error: "" }, { status: 401 });
        const asking = fetch(`${HOME}/_matrix/client/v3/profile/@a:b`, { headers: { Authorization: "Bearer x" } });
        await advance(300);
        expect((await asking).status).toBe(401);
    });

    it("other servers are requested directly", async () => {
        const { fetch } = await made();
        await expect(fetch("http://elsewhere/x")).rejects.toThrow("no");
    });
});

describe("addresses", () => {
    it("are learned from the node in use, and must use TLS", async () => {
        const { addresses } = await made();
        expect(addresses.urls).toEqual(["http://node1", "http://node2", "http://node3"]);
        const secure = new NodeAddresses(new SimCluster().runtime(), "https://a.example", null);
        secure.learnUrls(["http://b.example", "https://c.example/", "javascript:alert(1)", 7, "https://u:p@d.example"]);
        expect(secure.urls).toEqual(["https://a.example", "https://c.example"]);
    });

    it("are reported once if they are new", () => {
        const addresses = new NodeAddresses(new SimCluster().runtime(), "https://a.example", null);
        const reports: boolean[] = [];
        addresses.onNewNode = (isFirstList) => reports.push(isFirstList);
        const learn = (...names: string[]): void => {
            const nodes = names.map((name, node) => ({ node, url: `https://${name}.example`, here: node === 0 }));
            addresses.learn(parseNodes({ nodes }), addresses.home);
        };
        learn("a", "b");
        learn("a", "b");
        learn("a", "b", "c");
        learn("a", "c");
        expect(reports).toEqual([true, false]);
    });

    it("are stored", async () => {
        const cluster = new SimCluster();
        vi.useRealTimers();
        const first = new NodeAddresses(cluster.runtime(), HOME, indexedDB);
        first.learnUrls(["http://node2"]);
        const second = new NodeAddresses(cluster.runtime(), HOME, indexedDB);
        await expect.poll(() => second.load().then(() => second.urls)).toEqual([HOME, "http://node2"]);
    });
});

describe("the server's clock", () => {
    it("is only used if the device's clock is far off", async () => {
        const { cluster, clock } = await made();
        expect(clock.offset()).toBe(0);
        cluster.skewMs = 3 * 3600_000;
        await advance(1_000);
        expect(Math.abs(clock.offset() - 3 * 3600_000)).toBeLessThan(1_500);
    });
});

describe("the list of nodes", () => {
    it("shows a node as silent that has just failed, even if other nodes still report it", async () => {
        const { cluster, nodeSelector } = await made();
        const list = cluster.list.bind(cluster);
        cluster.node(0).kill();
        // Nodes report about each other every two seconds, and rely on it for five.
        cluster.list = (by) => {
            const told = list(by) as { nodes: { ready: boolean; heard_ms_ago: number }[] };
            for (const one of told.nodes) Object.assign(one, { ready: true, heard_ms_ago: 1_000 });
            return told;
        };
        await advance(1_500);
        const states = () => nodeSelector.status.getSnapshot().nodes.map((node) => `${node.name} ${node.state}`);
        expect(states()).toContain("A silent");
        expect(states().filter((one) => one.endsWith("here"))).toHaveLength(1);
        cluster.list = list;
        cluster.node(0).state = "up";
        await advance(8_000);
        expect(states()).toContain("A up");
    });
});

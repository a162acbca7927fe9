import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { patientFetch } from "../../src/continuity/busyServer.ts";
import { NodeAddresses } from "../../src/continuity/nodeAddresses.ts";
import { NodeSelector } from "../../src/continuity/nodeSelector.ts";
import { ServerClock } from "../../src/continuity/serverClock.ts";
import { advance, SimCluster } from "./simulation.ts";

const HOME = "http://node1";
const busy = (waitMs?: number) =>
    Response.json({ errcode: "M_LIMIT_EXCEEDED", retry_after_ms: waitMs }, { status: 429 });

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] }));
afterEach(() => void vi.useRealTimers());

function server(random = 0) {
    const next = vi.fn(async () => Response.json({}));
    return { next, fetch: patientFetch({ ...new SimCluster().runtime(), random: () => random }, next) };
}

function watch(cluster: SimCluster): NodeSelector {
    const runtime = cluster.runtime();
    const selector = new NodeSelector(runtime, new NodeAddresses(runtime, HOME, null), new ServerClock(runtime));
    selector.start();
    onTestFinished(() => selector.stop());

    return selector;
}

test.each([
    [0, 2_000],
    [1, 3_000],
])("a sign-in that was put off is repeated, by lot %d after %d ms", async (lot, afterMs) => {
    const { next, fetch } = server(lot);
    next.mockResolvedValueOnce(busy(2_000));

    const response = fetch(`${HOME}/login`, { method: "POST" });
    await vi.advanceTimersByTimeAsync(afterMs - 1);
    expect(next).toHaveBeenCalledOnce();

    await vi.runAllTimersAsync();
    expect((await response).status).toBe(200);
});

test.each([
    ["a long lock", "/login", 600_000],
    ["a quota", "/upload", undefined],
    ["a message of the outbox", "/rooms/!r/send/m.room.encrypted/1", 1_000],
])("the caller learns at once of %s", async (_name, path, waitMs) => {
    const { next, fetch } = server();
    next.mockResolvedValueOnce(busy(waitMs));

    const response = fetch(HOME + path);
    await vi.runAllTimersAsync();

    expect((await response).status).toBe(429);
});

test("a setting that was put off does not overwrite a later one", async () => {
    const { next, fetch } = server();
    next.mockResolvedValueOnce(busy(1_000));

    const both = ["old", "new"].map((body) => fetch(`${HOME}/setting`, { method: "PUT", body }));
    await vi.runAllTimersAsync();

    expect((await Promise.all(both)).map(({ status }) => status)).toEqual([429, 200]);
});

test("a server that puts off probes stays in use", async () => {
    const cluster = new SimCluster(1);
    cluster.node(0).serve = async () => busy(1_000);

    const selector = watch(cluster);
    await advance(4_000);

    expect(selector.current).toBe(HOME);
});

test("a server that takes two seconds for everything is used", async () => {
    const cluster = new SimCluster(1);
    cluster.delayMs = 2_000;

    const selector = watch(cluster);
    await advance(10_000);

    expect(selector.current).toBe(HOME);
});

test("a server that is away is not asked more and more often", async () => {
    const cluster = new SimCluster(1);
    cluster.node(0).kill();
    watch(cluster);
    await advance(20_000);

    const before = cluster.node(0).asked.length;
    await advance(10_000);

    expect(cluster.node(0).asked.length - before).toBeLessThan(15);
});

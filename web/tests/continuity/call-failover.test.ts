import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { CallFailover, type ConnectionEnd } from "../../src/continuity/callFailover.ts";
import { advance, memoryContinuity, SimCluster } from "./simulation.ts";

/** A call in a hidden page, connected to the first node. */
async function startCall(size = 3, joinError?: string) {
    const cluster = new SimCluster(size);
    const { nodeSelector } = memoryContinuity(cluster);
    nodeSelector.start();
    nodeSelector.setVisible(false);
    const call = {
        cluster,
        open: new Set<string>(),
        audible: false,
        missing: false,
        outcome: null as ConnectionEnd | null,
        end: (_why: ConnectionEnd): void => undefined,
    };
    const failover = new CallFailover(cluster.runtime(), nodeSelector, {
        connect: (node) => ({
            open: () =>
                cluster
                    .runtime()
                    .fetch(node)
                    .then(() => (joinError ? Promise.reject(new Error(joinError)) : void call.open.add(node))),
            ended: new Promise((resolve) => {
                call.end = resolve;
            }),
            isAudible: () => call.audible,
            close: () => call.open.delete(node),
        }),
        onConnected: () => undefined,
        onInterrupted: () => undefined,
        isAnybodyMissing: () => call.missing,
        isRefusal: () => false,
        isOverload: () => joinError === "overload",
    });
    void failover.run().then((outcome) => Object.assign(call, { outcome }));
    await advance(6_000);
    return Object.assign(call, { failover, nodeSelector });
}

const ANOTHER_NODE = [expect.stringMatching(/node[23]/)];

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] }));
afterEach(() => void vi.useRealTimers());

describe("a call", () => {
    it("leaves a killed node at once", async () => {
        const call = await startCall();
        call.cluster.node(0).kill();
        call.end("lost");
        await advance(30);
        expect([...call.open]).toEqual(ANOTHER_NODE);
    });

    it("leaves a node that does not respond, but not while sound arrives", async () => {
        const call = await startCall();
        call.audible = true;
        call.cluster.node(0).state = "frozen";
        await advance(5_000);
        expect([...call.open]).toEqual(["http://node1"]);
        call.audible = false;
        await advance(1_200);
        expect([...call.open]).toEqual(ANOTHER_NODE);
    });

    it("stays on a node that cannot write until others disappear", async () => {
        const call = await startCall();
        call.audible = true;
        call.cluster.node(0).ready = false;
        await advance(5_000);
        expect([...call.open]).toEqual(["http://node1"]);
        call.missing = true;
        await advance(100);
        expect([...call.open]).toEqual(ANOTHER_NODE);
    });

    it("waits two minutes for a single server", async () => {
        const call = await startCall(1);
        call.cluster.node(0).kill();
        call.end("lost");
        await advance(119_000);
        expect(call.outcome).toBeNull();
        await advance(2_000);
        expect(call.outcome).toBe("lost");
    });

    it("repeats a long poll that began before a gap", async () => {
        const call = await startCall(1);
        const abort = vi.fn();
        call.nodeSelector.track({ url: "http://node1", longPoll: true, repeatable: true, urgent: false, abort });

        call.cluster.node(0).state = "frozen";
        call.end("lost");
        await advance(60_000);
        expect(abort).not.toHaveBeenCalled();

        call.cluster.node(0).state = "up";
        await advance(10_000);
        expect(abort).toHaveBeenCalledOnce();
    });

    it("tries a busy server for longer than a blocked one, but not without end", async () => {
        const busy = await startCall(1, "overload");
        const blocked = await startCall(1, "blocked");

        await advance(30_000);
        expect([busy.outcome, blocked.outcome]).toEqual([null, "lost"]);

        await advance(90_000);
        expect(busy.outcome).toBe("lost");
    });

    it("does not connect again after the user has hung up", async () => {
        const call = await startCall();
        call.end("lost");
        await advance(1);
        call.failover.stop();
        await advance(5_000);
        expect(call.open.size).toBe(0);
    });

    it("returns once after it was replaced", async () => {
        const call = await startCall();
        for (const outcome of [null, "replaced"]) {
            call.end("replaced");
            await advance(1_000);
            expect(call.outcome).toBe(outcome);
        }
    });
});

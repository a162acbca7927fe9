/** Asks a node whether it is ready, and for the list of all nodes. */

import { type ListedNode, parseNodes } from "./nodeAddresses.ts";
import type { ServerClock } from "./serverClock.ts";
import type { Runtime } from "./runtime.ts";
import { logFailure } from "../model/failureLog.ts";

export interface NodeHealth {
    alive: boolean;
    /** It accepts writes, and is not shutting down. */
    ready: boolean;
    /** Its number, if it is known. */
    number: number | null;
    listed: readonly ListedNode[];
    tookMs: number;
    /** The interval between probes that the node asks for. It grows with the number of its clients. */
    probeIntervalMs?: number;
    /** Set for nodes of a standby site. */
    standby: { heardMsAgo: number | null } | null;
}

const UNREACHABLE: NodeHealth = { alive: false, ready: false, number: null, listed: [], tookMs: 0, standby: null };
const WITHOUT_LIST: NodeHealth = { ...UNREACHABLE, alive: true, ready: true };
/** A timer that fires this late shows that the page was suspended, not that the node is silent. */
const TIMER_LATE_MS = 250;

export class Prober {
    readonly #runtime: Runtime;
    readonly #clock: ServerClock;

    constructor(runtime: Runtime, clock: ServerClock) {
        this.#runtime = runtime;
        this.#clock = clock;
    }

    /** Never rejects: a timeout is a result as well. */
    async probe(url: string, timeoutMs: number, previous?: NodeHealth | null): Promise<NodeHealth> {
        const runtime = this.#runtime;
        const began = runtime.elapsed();
        const control = new AbortController();
        let timer: unknown;
        const watch = (ms: number): void => {
            const planned = runtime.elapsed() + ms;
            timer = runtime.setTimeout(() => {
                if (runtime.elapsed() - planned > TIMER_LATE_MS) return watch(TIMER_LATE_MS);
                control.abort();
            }, ms);
        };
        watch(timeoutMs);
        try {
            const response = await runtime.fetch(`${url}/_alphorn/v1/nodes`, {
                cache: "no-store",
                credentials: "omit",
                referrerPolicy: "no-referrer",
                signal: control.signal,
            });
            const text = await response.text();
            const tookMs = runtime.elapsed() - began;
            this.#clock.learn(response.headers.get("date"), tookMs);
            // A server without a cluster has no list.
            if (response.status === 404) return { ...WITHOUT_LIST, tookMs };
            // A busy node is there, and stays what it was.
            if (response.status === 429) return { ...(previous?.alive ? previous : WITHOUT_LIST), tookMs };
            if (!response.ok) return UNREACHABLE;

            const body = JSON.parse(text) as { probe_interval_ms?: unknown };
            const listed = parseNodes(body);
            const here = listed.find((one) => one.here);
            if (!here) return UNREACHABLE;

            const { ready, node: number, standby = null } = here;
            const probeIntervalMs = Number(body.probe_interval_ms) || 0;
            return { alive: true, ready, number, listed, tookMs, probeIntervalMs, standby };
        } catch (error) {
            logFailure("probe", error);
            return UNREACHABLE;
        } finally {
            runtime.clearTimeout(timer);
        }
    }
}

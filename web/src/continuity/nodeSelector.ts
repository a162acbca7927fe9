/**
 * Selects the node that requests are sent to. It stays with a node until that one fails, shuts down, or cannot write
 * while another one can. Then it probes all nodes, and uses the first that is ready. It does not return to the previous
 * node, because unnecessary changes put load on a cluster that has just recovered.
 */

import type { NodeAddresses } from "./nodeAddresses.ts";
import type { ServerClock } from "./serverClock.ts";
import { LastContact, type LastContactStorage } from "./lastContact.ts";
import { nodeName } from "../model/connectionStatus.ts";
import { ConnectionStatusStore } from "./connectionStatusStore.ts";
import { StatusDebouncer } from "./statusDebouncer.ts";
import { type NodeHealth, Prober } from "./probe.ts";
import { type NodeStatus, standbySiteOf, toNodeConnection, uniqueNodes, unknownNode } from "./nodeStatus.ts";
import { type NodeTimeouts, DEFAULT_TIMEOUTS } from "./timeouts.ts";
import { shuffled, type Runtime } from "./runtime.ts";

/** Requests that must not be repeated are abandoned after this time if their node is silent. */
const ABANDON_AFTER_MS = 8_000;

/** The shortest interval between probes during a call, in which people hear how long it takes to notice a failure. */
const CALL_PROBE_INTERVAL_MS = 300;

const PROBE_TIMEOUT_MAX_MS = 5_000;

/** Only a probe shows that a single node has been joined by others. */
const NODE_LIST_AGE_MAX_MS = 30_000;

/** Aborts an attempt so that it is repeated, usually because another node is used now. */
export class NodeSwitchedError extends Error {
    override name = "Moved";
}

interface RunningRequest {
    url: string;
    longPoll: boolean;
    repeatable: boolean;
    urgent: boolean;
    abort(reason: Error): void;
}

export class NodeSelector {
    readonly status: ConnectionStatusStore;
    readonly #runtime: Runtime;
    readonly #addresses: NodeAddresses;
    readonly #clock: ServerClock;
    readonly #prober: Prober;
    readonly #debouncer: StatusDebouncer;
    readonly #lastContact: LastContact;
    readonly #timeouts: NodeTimeouts;
    readonly #nodes = new Map<string, NodeStatus>();
    readonly #running = new Set<RunningRequest>();
    #current: string;
    #alive = true;
    #aliveAt: number;
    #roundTripMs = 100;
    #selection: Promise<boolean> | null = null;
    #waiting: (() => void)[] = [];
    #probeTimer: unknown = null;
    #visible = true;
    readonly #calls = new Set<(url: string) => boolean>();
    #stopped = true;
    /** When a request other than a probe was last answered. */
    #answeredAt = Number.NEGATIVE_INFINITY;
    #probedAt = Number.NEGATIVE_INFINITY;
    #patientProbeAt = Number.NEGATIVE_INFINITY;
    #retryNow: (() => void) | null = null;

    constructor(
        runtime: Runtime,
        addresses: NodeAddresses,
        clock: ServerClock,
        times: NodeTimeouts = DEFAULT_TIMEOUTS,
        contact: LastContactStorage | null = null,
    ) {
        this.#lastContact = new LastContact(contact);
        this.#runtime = runtime;
        this.#addresses = addresses;
        this.#clock = clock;
        this.#prober = new Prober(runtime, clock);
        this.#timeouts = times;
        this.#current = addresses.home;
        this.#aliveAt = Number.NEGATIVE_INFINITY;
        this.status = new ConnectionStatusStore(clock.now());
        this.#debouncer = new StatusDebouncer(runtime, clock, this.status, times);
        addresses.subscribe(() => this.#publish());
        this.#publish();
    }

    /** Starts to probe the node in use. */
    start(): void {
        if (!this.#stopped) return;
        this.#stopped = false;
        void this.#probeCurrent();
    }

    stop(): void {
        this.#stopped = true;
        this.#runtime.clearTimeout(this.#probeTimer);
    }

    /** The node in use, or null if no node answers. */
    get current(): string | null {
        return this.#alive ? this.#current : null;
    }

    /** For how long no node has answered; 0 while one does. */
    downForMs(): number {
        return this.#alive ? 0 : this.#debouncer.suspectForMs();
    }

    /** Whether the page is visible. When it becomes visible, the node is probed immediately. */
    setVisible(visible: boolean): void {
        const woke = visible && !this.#visible;
        this.#visible = visible;
        if (woke) this.probeNow();
    }

    /**
     * For calls: probes more often, also while the page is hidden, until the returned function is called. A lost probe
     * does not count while sound arrives from the node, because a needless change would interrupt it.
     */
    probeOften(isAudible: (url: string) => boolean): () => void {
        this.#calls.add(isAudible);
        this.probeNow();
        return () => void this.#calls.delete(isAudible);
    }

    /** Probes immediately, for example because the network has changed. */
    probeNow(): void {
        this.#retryNow?.();
        if (!this.#stopped && !this.#selection) void this.#probeCurrent();
    }

    /** Resolves when a node answers. Rejects after `patienceMs`, or when the signal aborts. */
    waitForNode(patienceMs: number | null, signal?: AbortSignal | null): Promise<string> {
        if (this.#alive) return Promise.resolve(this.#current);
        return new Promise((resolve, reject) => {
            const done = (): void => {
                this.#runtime.clearTimeout(timer);
                signal?.removeEventListener("abort", stop);
                this.#waiting = this.#waiting.filter((one) => one !== up);
            };
            const up = (): void => {
                done();
                resolve(this.#current);
            };
            const stop = (): void => {
                done();
                reject(signal?.reason as Error);
            };
            const late = (): void => {
                done();
                reject(new TypeError("no node answers"));
            };
            const timer = patienceMs === null ? null : this.#runtime.setTimeout(late, patienceMs);
            signal?.addEventListener("abort", stop, { once: true });
            this.#waiting.push(up);
        });
    }

    /**
     * Registers a running request, so that it can be aborted when another node is used. Call the returned function at
     * its end.
     */
    track(attempt: RunningRequest): () => void {
        this.#running.add(attempt);
        return () => this.#running.delete(attempt);
    }

    nodeAnswered(url: string): void {
        if (url !== this.#current) return;
        this.#aliveAt = this.#runtime.elapsed();
        this.#answeredAt = this.#aliveAt;
        this.#lastContact.record(this.#aliveAt, this.#clock.now());
    }

    /** For requests that must not be repeated: probes the node in use unless it has answered within the last second. */
    async confirmAlive(): Promise<void> {
        if (this.#alive && this.#runtime.elapsed() - this.#aliveAt < 1_000) return;
        await this.#probeCurrent();
    }

    /** Reports a failed request. Resolves when a node has been selected; false if no node answers. */
    async nodeFailed(url: string): Promise<boolean> {
        if (url !== this.#current) return this.#alive;
        this.#nodeStatus(url).failedAt = this.#runtime.elapsed();
        return this.#selectNode();
    }

    /** Reports that this node does not know a valid token: it is behind. */
    async distrust(url: string): Promise<boolean> {
        return this.nodeFailed(url);
    }

    /** Reports that a node cannot write. Returns true if another node can. */
    async writeRefused(url: string): Promise<boolean> {
        if (url !== this.#current) return true;
        const other = await this.#findReady(url);
        if (other) {
            this.#switchTo(other, "cannot write");
            return true;
        }
        this.#reportWritesRefused();
        return false;
    }

    writeSucceeded(url: string): void {
        if (url === this.#current) this.#debouncer.writesAccepted();
    }

    /** All nodes except this one. */
    otherNodes(url: string): string[] {
        return this.#addresses.urls.filter((one) => one !== url);
    }

    #timeout(): number {
        return Math.min(PROBE_TIMEOUT_MAX_MS, Math.max(this.#timeouts.responseTimeoutMs, 4 * this.#roundTripMs + 200));
    }

    async #probeCurrent(): Promise<void> {
        this.#runtime.clearTimeout(this.#probeTimer);
        this.#probedAt = this.#runtime.elapsed();
        const url = this.#current;
        const health = await this.#probe(url, this.#timeout());
        const isFalseAlarm = !health.alive && [...this.#calls].some((isAudible) => isAudible(url));
        if (url === this.#current && !isFalseAlarm) {
            if (!health.alive) {
                this.#nodeStatus(url).failedAt = this.#runtime.elapsed();
                await this.#selectNode();
            } else {
                if (!this.#alive) this.#markAlive(url);
                else this.#debouncer.nodeHealthy();
                await this.#handleHealth(url, health);
            }
        }
        this.#planProbe();
    }

    /** While no node answers, `retryUntilFound` does the probing. */
    #planProbe(): void {
        if (this.#stopped) return;

        const probe = (): void => (this.#alive && this.#isProbeDue() ? void this.#probeCurrent() : this.#planProbe());
        this.#runtime.clearTimeout(this.#probeTimer);
        this.#probeTimer = this.#runtime.setTimeout(probe, this.#probeInterval());
    }

    /** Unless somebody waits, a node with many clients is probed less often, and a single one mainly if it is silent. */
    #isProbeDue(): boolean {
        if (this.#calls.size > 0 || [...this.#running].some(({ urgent }) => urgent)) return true;

        const now = this.#runtime.elapsed();
        const { singleNodeProbeIntervalMs } = this.#timeouts;
        const hasAnswered = now - this.#answeredAt < singleNodeProbeIntervalMs;
        if (hasAnswered && this.#addresses.urls.length <= 1) return now - this.#probedAt >= NODE_LIST_AGE_MAX_MS;

        const wantedMs = this.#nodeStatus(this.#current).health?.probeIntervalMs ?? 0;
        return now - this.#probedAt >= Math.min(wantedMs, singleNodeProbeIntervalMs);
    }

    #probeInterval(): number {
        const { singleNodeProbeIntervalMs, probeIntervalMs, hiddenProbeIntervalMs } = this.#timeouts;
        const isSingle = this.#addresses.urls.length <= 1;
        // On a slow line, probes must leave room for voices.
        if (this.#calls.size > 0 && !isSingle) return Math.max(CALL_PROBE_INTERVAL_MS, 4 * this.#roundTripMs);
        if (!this.#visible) return hiddenProbeIntervalMs;
        return this.#alive && isSingle ? singleNodeProbeIntervalMs : probeIntervalMs;
    }

    /** Changes the node if the one in use is shutting down or behind. */
    async #handleHealth(url: string, health: NodeHealth): Promise<void> {
        if (health.ready) return this.#debouncer.writesAccepted();
        // Stays with the node if no other one is ready.
        const other = await this.#findReady(url);
        if (url !== this.#current) return;
        if (other) this.#switchTo(other, "leaving");
        else this.#reportWritesRefused();
    }

    async #findReady(except: string): Promise<string | null> {
        const others = this.#addresses.urls.filter((url) => url !== except);
        return this.#firstMatching(others, (health) => health.ready);
    }

    /**
     * Returns the first node whose response matches. Nodes that failed recently are only used if no other one matches.
     */
    #firstMatching(urls: string[], wanted: (health: NodeHealth) => boolean): Promise<string | null> {
        if (urls.length === 0) return Promise.resolve(null);
        const now = this.#runtime.elapsed();
        const shunned = (url: string): boolean =>
            now - this.#nodeStatus(url).failedAt < this.#timeouts.avoidAfterFailureMs;
        const turn = shuffled(urls, () => this.#runtime.random());
        return new Promise((resolve) => {
            let open = turn.length;
            const second: string[] = [];
            for (const url of turn) {
                void this.#probe(url, this.#timeout()).then((health) => {
                    open -= 1;
                    if (wanted(health)) {
                        if (!shunned(url)) return resolve(url);
                        second.push(url);
                    }
                    if (open === 0) resolve(second[0] ?? null);
                });
            }
        });
    }

    async #probe(url: string, timeoutMs: number): Promise<NodeHealth> {
        const seen = this.#nodeStatus(url);
        const health = await this.#prober.probe(url, timeoutMs, seen.health);
        seen.health = health;
        if (!health.alive) seen.failedAt = this.#runtime.elapsed();
        else {
            this.#lastContact.record(this.#runtime.elapsed(), this.#clock.now());
            seen.number = health.number;
            this.#addresses.learn(health.listed, url);
            if (url === this.#current) {
                this.#aliveAt = this.#runtime.elapsed();
                this.#roundTripMs = 0.8 * this.#roundTripMs + 0.2 * health.tookMs;
            }
        }
        this.#publish();
        return health;
    }

    #selectNode(): Promise<boolean> {
        this.#selection ??= this.#runSelection().finally(() => {
            this.#selection = null;
        });
        return this.#selection;
    }

    /** Probes all nodes once. If none answers, it continues in the background. */
    async #runSelection(): Promise<boolean> {
        this.#debouncer.nodeSuspect(this.#lastContact.previous());
        const found = await this.#probeAll();
        if (found) {
            this.#switchToNode(found);
            return true;
        }
        const isRetrying = !this.#alive;
        this.#alive = false;
        this.#publish();
        if (!isRetrying) void this.#retryUntilFound();
        return false;
    }

    async #probeAll(): Promise<string | null> {
        const ready = await this.#firstMatching(this.#addresses.urls, (health) => health.ready);
        if (ready) return ready;
        const alive = this.#addresses.urls.filter((url) => this.#nodeStatus(url).health?.alive);
        return alive.includes(this.#current) ? this.#current : (alive[0] ?? null);
    }

    async #retryUntilFound(): Promise<void> {
        let waitMs = 200;
        while (!this.#alive) {
            void this.#probePatiently();
            await new Promise<void>((resolve) => {
                const timer = this.#runtime.setTimeout(resolve, waitMs * (0.75 + this.#runtime.random() / 2));
                this.#retryNow = () => {
                    this.#runtime.clearTimeout(timer);
                    resolve();
                };
            });
            this.#retryNow = null;
            if (this.#alive) return;
            const found = await this.#probeAll();
            if (found) return this.#switchToNode(found);
            // Users of a visible page should wait less than a second; hidden pages can probe less often.
            waitMs = Math.min(waitMs * 1.5, this.#visible || this.#calls.size > 0 ? 1_000 : 10_000);
        }
    }

    /** An overloaded node misses every short timeout, until one response has shown how long it takes. */
    async #probePatiently(): Promise<void> {
        const now = this.#runtime.elapsed();
        if (now - this.#patientProbeAt < PROBE_TIMEOUT_MAX_MS) return;
        this.#patientProbeAt = now;

        const { alive, tookMs } = await this.#prober.probe(this.#current, PROBE_TIMEOUT_MAX_MS);
        if (alive && !this.#alive) this.#roundTripMs = Math.max(this.#roundTripMs, tookMs / 2);
    }

    #switchToNode(url: string): void {
        if (url === this.#current) this.#markAlive(url);
        else this.#switchTo(url, "silent");
        const health = this.#nodeStatus(url).health;
        if (health?.ready) this.#debouncer.writesAccepted();
        else this.#reportWritesRefused();
    }

    #switchTo(url: string, why: "silent" | "leaving" | "cannot write"): void {
        const from = this.#current;
        this.#current = url;
        const tookMs = Math.round(this.#debouncer.suspectForMs());
        const name = (of: string): string => nodeName(this.#numberOf(of), of);
        this.#markAlive(url);
        this.status.recordSwitch({
            from: name(from),
            to: name(url),
            at: this.#clock.now(),
            announced: why === "leaving",
            tookMs,
        });
        for (const attempt of [...this.#running]) {
            if (attempt.url !== from) continue;
            // A node that still answers may finish its requests. Only long polls have to move.
            if (attempt.longPoll || (why === "silent" && attempt.repeatable)) attempt.abort(new NodeSwitchedError());
            // The request must not be sent twice, but it must end at some point.
            else if (why === "silent") {
                this.#runtime.setTimeout(() => attempt.abort(new TypeError("the node fell silent")), ABANDON_AFTER_MS);
            }
        }
        this.#debouncer.writesAccepted();
    }

    #reportWritesRefused(): void {
        this.#debouncer.writesRefused(standbySiteOf(this.#nodeStatus(this.#current), this.#nodes.values()));
    }

    #markAlive(url: string): void {
        // After a gap, a long poll can wait for minutes on a dead connection, and a call needs its events and keys at once.
        if (!this.#alive && this.#calls.size > 0)
            for (const attempt of [...this.#running]) if (attempt.longPoll) attempt.abort(new NodeSwitchedError());

        this.#current = url;
        this.#alive = true;
        this.#aliveAt = this.#runtime.elapsed();
        this.#debouncer.nodeHealthy();
        this.#publish();
        for (const one of [...this.#waiting]) one();
    }

    #nodeStatus(url: string): NodeStatus {
        let seen = this.#nodes.get(url);
        if (!seen) {
            seen = unknownNode(this.#clock.now());
            this.#nodes.set(url, seen);
        }
        return seen;
    }

    /** This client's own observation is more recent than the report of the node in use. */
    #failedRecently(seen: NodeStatus): boolean {
        return this.#runtime.elapsed() - seen.failedAt < 6_000;
    }

    #numberOf(url: string): number | null {
        return this.#nodeStatus(url).number ?? this.#addresses.numberOf(url);
    }

    #publish(): void {
        const listed = this.#nodeStatus(this.#current).health?.listed ?? [];
        const nodes = this.#addresses.getSnapshot().map((known) => {
            const { url } = known;
            const number = this.#numberOf(url);
            const seen = this.#nodeStatus(url);
            const report = listed.find((one) => one.url === url || one.node === number);
            const here = url === this.#current && this.#alive;
            return toNodeConnection(
                known,
                number,
                seen,
                here,
                report,
                this.#alive && !this.#failedRecently(seen),
                this.#clock.now(),
            );
        });
        this.status.setNodes(
            uniqueNodes(nodes, this.#addresses.home),
            nodeName(this.#numberOf(this.#current), this.#current),
        );
    }
}

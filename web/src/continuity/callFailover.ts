/** Keeps a call connected: when its node fails, stops responding or shuts down, it joins through another one. */

import type { NodeSelector } from "./nodeSelector.ts";
import { pause, type Runtime } from "./runtime.ts";
import { RECONNECT_TIMEOUT_MS } from "../model/callState.ts";
import { logged } from "../model/failureLog.ts";

/** How long the first connection is tried, for which the user is waiting. */
const CONNECT_TIMEOUT_MS = 20_000;
const CHECK_INTERVAL_MS = 50;
const RETRY_PAUSE_MS = 100;
const RETRY_PAUSE_MAX_MS = 5_000;
/** A connection that ends earlier counts as a failed attempt. */
const STABLE_AFTER_MS = 5_000;
/** A device that is replaced twice within this time competes with another window. */
const REPLACED_AGAIN_MS = 30_000;

/** "replaced": the same device has joined again. "removed": the user may no longer take part. */
export type ConnectionEnd = "lost" | "replaced" | "removed";

export interface CallConnection {
    open(): Promise<void>;
    readonly ended: Promise<ConnectionEnd>;
    /** Whether sound is arriving. */
    isAudible(): boolean;
    close(): void;
}

export interface CallHooks {
    connect(node: string): CallConnection;
    onConnected(): void;
    onInterrupted(): void;
    /** Whether participants have disappeared without leaving, as they do if the node is cut off. */
    isAnybodyMissing(): boolean;
    /** Whether an error of `open` means that no node would admit the user. */
    isRefusal(error: unknown): boolean;
    /** Whether an error of `open` means that the server is busy, which is worth a longer wait. */
    isOverload(error: unknown): boolean;
}

export type CallNodes = Pick<NodeSelector, "current" | "nodeFailed" | "waitForNode" | "probeOften">;

export class CallFailover {
    readonly #stop = new AbortController();
    #current: { node: string; connection: CallConnection } | null = null;
    #startedAt = 0;
    #deadline = 0;
    #failures = 0;
    #replacedAt = Number.NEGATIVE_INFINITY;

    constructor(
        private readonly runtime: Runtime,
        private readonly nodes: CallNodes,
        private readonly hooks: CallHooks,
    ) {}

    /** Resolves when the call cannot continue, or after `stop`. */
    async run(): Promise<ConnectionEnd> {
        const { signal } = this.#stop;
        const probeNormally = this.nodes.probeOften(
            (node) => this.#current?.node === node && this.#current.connection.isAudible(),
        );
        this.#startedAt = this.runtime.elapsed();
        this.#deadline = this.#startedAt + CONNECT_TIMEOUT_MS;
        try {
            while (!signal.aborted && this.#remainingMs() > 0) {
                const node = await this.nodes
                    .waitForNode(this.#remainingMs(), signal)
                    .catch(logged("callFailover", null));
                if (node === null || signal.aborted) break;
                const end = await this.#runOnNode(node);
                if (signal.aborted || this.#isFinal(end)) return end;
                this.hooks.onInterrupted();
                if (end === "lost") await this.nodes.nodeFailed(node);
                await this.#backOff();
            }
            return "lost";
        } finally {
            probeNormally();
        }
    }

    stop(): void {
        this.#stop.abort();
    }

    #remainingMs(): number {
        return this.#deadline - this.runtime.elapsed();
    }

    async #backOff(): Promise<void> {
        if (this.#failures++ === 0) return;
        const ms = Math.min(RETRY_PAUSE_MS * 2 ** (this.#failures - 2), RETRY_PAUSE_MAX_MS);
        await pause(this.runtime, ms, this.#stop.signal).catch(logged("callFailover"));
    }

    /** A node that was suspended can still handle an abandoned attempt to join, which replaces the device once. */
    #isFinal(end: ConnectionEnd): boolean {
        if (end !== "replaced") return end === "removed";
        const before = this.#replacedAt;
        this.#replacedAt = this.runtime.elapsed();
        return this.#replacedAt - before < REPLACED_AGAIN_MS;
    }

    /** Takes part through a node until the connection ends, or the client changes to another node. */
    async #runOnNode(node: string): Promise<ConnectionEnd> {
        const connection = this.hooks.connect(node);
        this.#current = { node, connection };
        const abandoned = this.#untilAbandoned(node, connection);
        try {
            if (await Promise.race([connection.open(), abandoned])) return "lost";
            const since = this.runtime.elapsed();
            this.hooks.onConnected();
            const end = await Promise.race([connection.ended, abandoned]);
            if (this.runtime.elapsed() - since >= STABLE_AFTER_MS) this.#failures = 0;
            this.#deadline = this.runtime.elapsed() + RECONNECT_TIMEOUT_MS;
            return end;
        } catch (error) {
            if (this.hooks.isOverload(error))
                this.#deadline = Math.max(this.#deadline, this.#startedAt + RECONNECT_TIMEOUT_MS);

            return this.hooks.isRefusal(error) ? "removed" : "lost";
        } finally {
            this.#current = null;
            connection.close();
        }
    }

    /**
     * Resolves when the call should follow the client to another node. It stays as long as it works: a node that cannot
     * write still forwards media, and one that shuts down moves its participants one after the other.
     */
    async #untilAbandoned(node: string, connection: CallConnection): Promise<"lost"> {
        const { signal } = this.#stop;
        while (!signal.aborted && this.#current?.connection === connection) {
            const hasMoved = (this.nodes.current ?? node) !== node;
            if (hasMoved && (!connection.isAudible() || this.hooks.isAnybodyMissing())) break;
            await pause(this.runtime, CHECK_INTERVAL_MS, signal).catch(logged("callFailover"));
        }
        return "lost";
    }
}

/** A `fetch` that sends requests to the node in use, and retries on another node. */

import type { NodeAddresses } from "./nodeAddresses.ts";
import { NodeSwitchedError, type NodeSelector } from "./nodeSelector.ts";
import { type RequestPolicy, policyFor } from "./requestPolicy.ts";
import { pause, type Runtime } from "./runtime.ts";
import { logFailure } from "../model/failureLog.ts";

/** Requests that do not wait for a node fail after this time. */
const NODE_WAIT_TIMEOUT_MS = 4_000;
/** After this many failures, the request itself may be the cause. */
const ATTEMPTS_MAX = 6;
const WRITES_UNAVAILABLE = "IO.ALPHORN.WRITES_UNAVAILABLE";

export type Fetch = (input: string | URL, init?: RequestInit) => Promise<Response>;

interface ApiRequest {
    path: string;
    init: RequestInit;
    policy: RequestPolicy;
    signal: AbortSignal | null;
}

export function failoverFetch(runtime: Runtime, addresses: NodeAddresses, nodeSelector: NodeSelector): Fetch {
    return async (input, init = {}) => {
        const url = new URL(input);
        const base = addresses.baseOf(url);
        if (base === null) return runtime.fetch(input, init);
        const path = url.href.slice(base.length);
        const policy = policyFor(init.method ?? "GET", path, init.body);
        return new FailoverRequest(runtime, nodeSelector, { path, init, policy, signal: init.signal ?? null }).run();
    };
}

/** One request with all its attempts. */
class FailoverRequest {
    readonly #runtime: Runtime;
    readonly #nodeSelector: NodeSelector;
    readonly #request: ApiRequest;
    #failures = 0;

    constructor(runtime: Runtime, nodeSelector: NodeSelector, asked: ApiRequest) {
        this.#runtime = runtime;
        this.#nodeSelector = nodeSelector;
        this.#request = asked;
    }

    async run(): Promise<Response> {
        const { policy, signal } = this.#request;
        for (;;) {
            if (signal?.aborted) throw signal.reason;
            const patience = policy.waitsForNode ? null : NODE_WAIT_TIMEOUT_MS;
            if (policy.needsLiveNode) await this.#nodeSelector.confirmAlive();
            const node = await this.#nodeSelector.waitForNode(patience, signal);
            if (signal?.aborted) throw signal.reason;
            let response: Response;
            try {
                response = await this.#attempt(node);
            } catch (error) {
                if (signal?.aborted) throw signal.reason;
                if (error instanceof NodeSwitchedError) continue;
                await this.#onFailure(node, error as Error);
                continue;
            }
            const final = await this.#onResponse(node, response);
            if (final) return final;
        }
    }

    /** Prepares the next attempt, or throws. */
    async #onFailure(node: string, error: Error): Promise<void> {
        const { policy } = this.#request;
        const electing = this.#nodeSelector.nodeFailed(node);
        // It is unknown whether the request was processed, and repeating it could do harm.
        if (!policy.repeatable) throw error;
        this.#failures += 1;
        if (this.#failures >= ATTEMPTS_MAX && !policy.waitsForNode) throw error;
        await electing;
        // The node answers probes, but this request keeps failing: wait between attempts.
        if (this.#failures > 2)
            await pause(this.#runtime, Math.min(2_000, 50 * 2 ** this.#failures), this.#request.signal);
    }

    /** Returns the response for the caller, or null to try again. */
    async #onResponse(node: string, response: Response): Promise<Response | null> {
        const { policy } = this.#request;
        const { status } = response;
        if (status === 502 || status === 503 || status === 504) {
            const code = await errcodeOf(response);
            if (status === 503 && code === WRITES_UNAVAILABLE) {
                // The node cannot write. Another node is only used if it reports that it can.
                const elsewhere = await this.#nodeSelector.writeRefused(node);
                this.#failures += 1;
                return elsewhere && policy.repeatable && this.#failures < ATTEMPTS_MAX ? null : response;
            }
            if (code !== null) return response;
            // Not a Matrix response: a proxy whose node is gone, or a node that shuts down.
            if (!policy.repeatable || this.#failures + 1 >= ATTEMPTS_MAX) {
                void this.#nodeSelector.nodeFailed(node);
                return response;
            }
            await this.#onFailure(node, new TypeError(`status ${status}`));
            return null;
        }
        this.#nodeSelector.nodeAnswered(node);
        if (status === 401) return this.#checkUnknownToken(node, response);
        if (response.ok && policy.writes) this.#nodeSelector.writeSucceeded(node);
        return response;
    }

    /**
     * A node that is behind may not know a valid access token yet, and would end the session: another node has to
     * confirm it.
     */
    async #checkUnknownToken(node: string, response: Response): Promise<Response | null> {
        const authorization = new Headers(this.#request.init.headers).get("authorization");
        if (!authorization || (await errcodeOf(response)) !== "M_UNKNOWN_TOKEN") return response;
        const others = this.#nodeSelector.otherNodes(node);
        const asked = others.map(async (url) => {
            const control = new AbortController();
            const timer = this.#runtime.setTimeout(() => control.abort(), 2_000);
            try {
                const answer = await this.#runtime.fetch(`${url}/_matrix/client/v3/account/whoami`, {
                    headers: { authorization },
                    credentials: "omit",
                    signal: control.signal,
                });
                return answer.ok;
            } catch (error) {
                logFailure("failover", error);
                return false;
            } finally {
                this.#runtime.clearTimeout(timer);
            }
        });
        const known = (await Promise.all(asked)).includes(true);
        this.#failures += 1;
        if (!known || this.#failures >= ATTEMPTS_MAX) return response;
        await this.#nodeSelector.nodeFailed(node);
        return null;
    }

    async #attempt(node: string): Promise<Response> {
        const { path, init, policy, signal } = this.#request;
        const control = new AbortController();
        // The caller can still cancel while a large response is streamed.
        let streaming = false;
        const pass = (): void => control.abort(signal?.reason);
        signal?.addEventListener("abort", pass, { once: true });
        const done = this.#nodeSelector.track({
            url: node,
            longPoll: policy.longPoll,
            repeatable: policy.repeatable,
            urgent: policy.urgent,
            abort: (reason) => control.abort(reason),
        });
        try {
            const response = await this.#runtime.fetch(node + path, { ...init, signal: control.signal });
            streaming = policy.streamed;
            if (streaming || init.method === "HEAD") return response;
            // The whole body, because a node can fail while it sends the response.
            const bytes = await response.arrayBuffer();
            return bufferedResponse(response, bytes);
        } catch (error) {
            throw control.signal.aborted ? control.signal.reason : error;
        } finally {
            done();
            if (!streaming) signal?.removeEventListener("abort", pass);
        }
    }
}

const STATUSES_WITHOUT_BODY = new Set([101, 204, 205, 304]);

function bufferedResponse(response: Response, bytes: ArrayBuffer): Response {
    const { status, statusText, headers } = response;
    if (STATUSES_WITHOUT_BODY.has(status)) return response;
    return new Response(bytes, { status, statusText, headers });
}

async function errcodeOf(response: Response): Promise<string | null> {
    try {
        const body = (await response.clone().json()) as { errcode?: unknown; error?: unknown };
        // The token endpoint of the OAuth 2.0 API has errors of its own.
        if (body.error === "temporarily_unavailable") return body.error;
        return typeof body.errcode === "string" ? body.errcode : null;
    } catch (error) {
        logFailure("failover", error);
        return null;
    }
}

/** Stores responses of the server, and uses them when no node answers. */

import type { NodeAddresses } from "../nodeAddresses.ts";
import type { Fetch } from "../failover.ts";
import type { NodeSelector } from "../nodeSelector.ts";
import { pause, type Runtime } from "../runtime.ts";
import type { ResponseCache } from "./responseCache.ts";
import { type FileCache, type FileRequestInit, isFileRequest, type KeptFor } from "./fileCache.ts";
import type { History, Page } from "./history.ts";
import type { SyncJournal } from "./syncJournal.ts";
import { logged } from "../../model/failureLog.ts";

/** How long a starting client waits for a node before it uses stored responses. */
const NODE_WAIT_MS = 1_200;

export interface OfflineDependencies {
    runtime: Runtime;
    addresses: NodeAddresses;
    nodeSelector: NodeSelector;
    responses: ResponseCache;
    journal: SyncJournal;
    history: History;
    files: FileCache | null;
}

interface ApiRequest {
    method: string;
    path: string;
    query: URLSearchParams;
    input: string | URL;
    init: RequestInit;
}

/** The stores of a session that hold messages or their files. */
export type MessageStores = Pick<OfflineDependencies, "history" | "journal" | "files">;

export function offlineFetch(parts: OfflineDependencies, next: Fetch): Fetch {
    return async (input, init: FileRequestInit = {}) => {
        const url = new URL(input);
        const base = parts.addresses.baseOf(url);
        if (base === null) return next(input, init);
        const path = url.href.slice(base.length);
        const method = (init.method ?? "GET").toUpperCase();
        const asked: ApiRequest = { method, path, query: url.searchParams, input, init };
        if (method === "GET" && /^\/_matrix\/client\/v3\/sync\?/.test(path)) return syncRequest(parts, next, asked);
        const room = /^\/_matrix\/client\/v3\/rooms\/([^/]+)\/messages\?/.exec(path)?.[1];
        if (method === "GET" && room) return messagesRequest(parts, next, asked, decodeURIComponent(room));
        if (parts.files && init.keptFor && isFileRequest(method, path))
            return fileRequest(parts, parts.files, next, asked, init.keptFor);
        const key = parts.responses.keyOf(method, path, init.body);
        return key === null ? next(input, init) : cachedRequest(parts, next, asked, key);
    };
}

/** Requests at startup: answered by the server if it responds soon, otherwise with the stored response. */
async function cachedRequest(
    parts: OfflineDependencies,
    next: Fetch,
    asked: ApiRequest,
    key: string,
): Promise<Response> {
    const { runtime, responses } = parts;
    const stored = (): Promise<string | null> => responses.get(key).catch(logged("offlineFetch", null));
    return networkFirst(
        parts,
        asked,
        next,
        async () => jsonResponse(await stored()),
        async (response) => {
            if (response.ok)
                void responses.put(key, await response.clone().text(), runtime.now()).catch(logged("offlineFetch"));
        },
    );
}

async function syncRequest(parts: OfflineDependencies, next: Fetch, asked: ApiRequest): Promise<Response> {
    const { runtime, journal } = parts;
    const since = asked.query.get("since");
    const before = previousSince.get(journal);
    if (since !== null) {
        previousSince.set(journal, since);
        if (before !== undefined && before !== since) await journal.markProcessed(before).catch(logged("offlineFetch"));
    }
    const stored = async (): Promise<Response | null> =>
        since === null ? null : jsonResponse(await journal.get(since).catch(logged("offlineFetch", null)));
    return networkFirst(parts, asked, next, stored, async (response) => {
        if (!response.ok) return;
        const text = await response.clone().text();
        const body = JSON.parse(text) as SyncBody;
        // The SDK stores the first sync response itself.
        if (since !== null && body.next_batch) {
            await journal.add(since, body.next_batch, text, runtime.now()).catch(logged("offlineFetch"));
        }
    });
}

/**
 * The previous sync token of each journal. A request with the next token shows that the SDK has processed the response.
 */
const previousSince = new WeakMap<SyncJournal, string>();

interface SyncBody {
    next_batch?: string;
}

async function messagesRequest(
    parts: OfflineDependencies,
    next: Fetch,
    asked: ApiRequest,
    room: string,
): Promise<Response> {
    const { history } = parts;
    const from = asked.query.get("from");
    if (asked.query.get("dir") !== "b" || !from || asked.query.get("to")) return next(asked.input, asked.init);
    // Filters that omit events would look like gaps in the history.
    const narrow = /"(types|not_types|senders|not_senders|contains_url|related_by_)/.test(
        asked.query.get("filter") ?? "",
    );
    if (narrow) return next(asked.input, asked.init);
    const limit = Number(asked.query.get("limit")) || 10;
    const stored = async (): Promise<Response | null> => {
        const page = await history.readOlder(room, from, limit).catch(logged("offlineFetch", null));
        return page ? Response.json(page) : null;
    };
    return networkFirst(parts, asked, next, stored, async (response) => {
        if (!response.ok) return;
        const page = (await response.clone().json()) as Page;
        void history.addOlder(room, from, page).catch(logged("offlineFetch"));
    });
}

/** Files bypass the HTTP cache, from which a page can remove nothing. A fresh copy is used in its place. */
async function fileRequest(
    parts: OfflineDependencies,
    files: FileCache,
    next: Fetch,
    asked: ApiRequest,
    keptFor: KeptFor,
): Promise<Response> {
    const now = parts.runtime.now();
    const write = files.writer(asked.path, keptFor, now);
    const stored = (freshAt?: number): Promise<Response | null> =>
        files.get(asked.path, freshAt).catch(logged("offlineFetch", null));

    const fresh = await stored(now);
    const heed = async (response: Response): Promise<void> => void write(response).catch(logged("offlineFetch"));
    return fresh ?? networkFirst(parts, asked, next, stored, heed, false);
}

/**
 * Returns the server's response if a node answers soon, otherwise the stored one. If nothing is stored, it waits for
 * the server. While a node answers, stored responses are not used, because they may be outdated.
 */
async function networkFirst(
    parts: OfflineDependencies,
    asked: ApiRequest,
    next: Fetch,
    stored: () => Promise<Response | null>,
    heed: (response: Response) => Promise<void>,
    /** False for streamed responses: their request must not be cancelled here. */
    whole = true,
): Promise<Response> {
    const { runtime, nodeSelector } = parts;
    const signal = asked.init.signal ?? null;
    const own = new AbortController();
    const watch = new AbortController();
    const pass = (): void => own.abort(signal?.reason);
    signal?.addEventListener("abort", pass, { once: true });
    const server = next(asked.input, { ...asked.init, signal: own.signal });
    server.catch(logged("offlineFetch"));
    const silent = (async () => {
        // No node has answered for a while: do not wait again for each request.
        if (nodeSelector.downForMs() > NODE_WAIT_MS / 2) return true;
        for (;;) {
            await pause(runtime, NODE_WAIT_MS, watch.signal);
            if (nodeSelector.current === null) return true;
        }
    })();
    silent.catch(logged("offlineFetch"));
    try {
        const first = await Promise.race([server, silent]).catch((error: unknown) => {
            if (signal?.aborted) throw error;
            return true as const;
        });
        if (first === true) {
            const found_ = await stored();
            if (found_) {
                own.abort();
                return found_;
            }
        }
        const response = await server;
        await heed(response).catch(logged("offlineFetch"));
        return response;
    } finally {
        watch.abort();
        if (whole) signal?.removeEventListener("abort", pass);
    }
}

function jsonResponse(body: string | null): Response | null {
    return body === null ? null : new Response(body, { status: 200, headers: { "content-type": "application/json" } });
}

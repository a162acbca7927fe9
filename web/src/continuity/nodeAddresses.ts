/**
 * The addresses of all nodes. They are learned from nodes, stored, and forgotten if no node has listed them for a long
 * time.
 */

import type { DBSchema, IDBPDatabase } from "idb";
import { Store } from "../model/store.ts";
import { openDatabase, runTransaction } from "./database.ts";
import type { Runtime } from "./runtime.ts";
import { logged } from "../model/failureLog.ts";

export interface KnownNode {
    /** Without a slash at the end. */
    url: string;
    /** Its number in the cluster, if known. */
    number: number | null;
    /** When a node last listed it. */
    namedAt: number;
}

/** An entry of `GET /_alphorn/v1/nodes`. */
export interface ListedNode {
    node: number;
    url: string | null;
    ready: boolean;
    here: boolean;
    version?: string;
    heardMsAgo: number;
    /** The name of its site. The main site has none. */
    site?: string;
    /**
     * Set for nodes of a standby site, which does not accept writes. `heardMsAgo`: when it last received something from
     * the main site, if ever.
     */
    standby?: { heardMsAgo: number | null };
}

const EXPIRY_MS = 30 * 24 * 3600 * 1000;
const NODES_MAX = 32;

interface NodesSchema extends DBSchema {
    nodes: { key: string; value: KnownNode };
}

/** Reads the response of `GET /_alphorn/v1/nodes`, and ignores invalid entries. */
export function parseNodes(body: unknown): ListedNode[] {
    const list = (body as { nodes?: unknown } | null)?.nodes;
    if (!Array.isArray(list)) return [];
    const found: ListedNode[] = [];
    for (const one of list.slice(0, 256) as Record<string, unknown>[]) {
        if (typeof one !== "object" || one === null || typeof one.node !== "number") continue;
        found.push({
            node: one.node,
            url: typeof one.url === "string" ? one.url.replace(/\/+$/, "") : null,
            ready: one.ready === true,
            here: one.here === true,
            site: typeof one.site === "string" && one.site !== "" ? one.site : undefined,
            version: typeof one.version === "string" ? one.version : undefined,
            heardMsAgo: typeof one.heard_ms_ago === "number" ? one.heard_ms_ago : 0,
            standby: standbyOf(one.standby),
        });
    }
    return found;
}

function standbyOf(value: unknown): ListedNode["standby"] {
    if (typeof value !== "object" || value === null) return undefined;
    const heardSecondsAgo = (value as { heard_s_ago?: unknown }).heard_s_ago;
    return { heardMsAgo: typeof heardSecondsAgo === "number" ? heardSecondsAgo * 1000 : null };
}

export class NodeAddresses extends Store<readonly KnownNode[]> {
    /** The address of the page is always included. */
    readonly home: string;
    /**
     * Called when a cluster lists an unknown address. A page can reach only the nodes that were known when a server
     * delivered it. `isFirstList`: no node has answered this page before.
     */
    onNewNode: (isFirstList: boolean) => void = () => {};
    #hasList = false;
    readonly #runtime: Runtime;
    readonly #factory: IDBFactory | null;
    #database: Promise<IDBPDatabase<NodesSchema> | null> | null = null;

    constructor(runtime: Runtime, home: string, factory: IDBFactory | null) {
        const own = home.replace(/\/+$/, "");
        super([{ url: own, number: null, namedAt: runtime.now() }]);
        this.home = own;
        this.#runtime = runtime;
        this.#factory = factory;
    }

    /** Loads the stored addresses. */
    async load(): Promise<void> {
        const database = await this.#open();
        if (!database) return;
        this.#merge(await database.getAll("nodes").catch(logged("nodeAddresses", [])));
    }

    get urls(): string[] {
        return this.getSnapshot().map((node) => node.url);
    }

    numberOf(url: string | null): number | null {
        return this.getSnapshot().find((node) => node.url === url)?.number ?? null;
    }

    /** The address of the node to which this URL belongs. */
    baseOf(url: URL): string | null {
        const text = url.href;
        return this.urls.find((base) => text === base || text.startsWith(`${base}/`)) ?? null;
    }

    /**
     * Adds the nodes that a node has listed. `from` is the address that was asked; the node may list itself with
     * another one.
     */
    learn(listed: readonly ListedNode[], from: string): void {
        const namedAt = this.#runtime.now();
        const news: KnownNode[] = [];
        for (const one of listed) {
            if (one.url && this.#acceptable(one.url)) news.push({ url: one.url, number: one.node, namedAt });
            // The address of the page is another address of the node that answers there.
            if (one.here && one.url !== from && from === this.home) news.push({ url: from, number: one.node, namedAt });
        }
        const known = this.urls;
        this.#addNodes(news);
        if (listed.length > 1 && this.urls.some((url) => !known.includes(url))) this.onNewNode(!this.#hasList);
        this.#hasList = true;
    }

    /** Adds addresses from `io.alphorn.nodes` in `/.well-known/matrix/client`. */
    learnUrls(urls: readonly unknown[]): void {
        const namedAt = this.#runtime.now();
        const texts = urls.filter((url): url is string => typeof url === "string");
        const plain = texts.map((url) => url.replace(/\/+$/, "")).filter((url) => this.#acceptable(url));
        this.#addNodes(plain.map((url) => ({ url, number: this.numberOf(url), namedAt })));
    }

    #addNodes(news: readonly KnownNode[]): void {
        if (news.length === 0) return;
        const before = this.getSnapshot();
        this.#merge(news);
        const known = new Map(before.map((node) => [node.url, node]));
        // Lists arrive every second: entries are only written if they changed, or after an hour.
        const worth = news.filter((node) => {
            const old = known.get(node.url);
            return !old || old.number !== node.number || node.namedAt - old.namedAt > 3600_000;
        });
        if (worth.length > 0) void this.#save();
    }

    #merge(news: readonly KnownNode[]): void {
        const all = new Map(this.getSnapshot().map((node) => [node.url, node]));
        let changed = false;
        for (const node of news) {
            if (!this.#acceptable(node.url)) continue;
            const old = all.get(node.url);
            if (old && old.number === node.number && node.namedAt - old.namedAt <= 3600_000) continue;
            all.set(node.url, { ...node, number: node.number ?? old?.number ?? null });
            changed = true;
        }
        if (!changed) return;
        const fresh = [...all.values()].filter(
            (node) => node.url === this.home || this.#runtime.now() - node.namedAt < EXPIRY_MS,
        );
        fresh.sort((a, b) => (a.number ?? 1e9) - (b.number ?? 1e9) || a.url.localeCompare(b.url));
        this.set(fresh.slice(0, NODES_MAX));
    }

    /** Access tokens are sent to these addresses, so they must use TLS if the page does. */
    #acceptable(text: string): boolean {
        try {
            const url = new URL(text);
            if (url.username || url.password || url.search || url.hash) return false;
            if (url.protocol === "https:") return true;
            return url.protocol === "http:" && this.home.startsWith("http:");
        } catch {
            return false;
        }
    }

    async #save(): Promise<void> {
        const database = await this.#open();
        if (!database) return;
        const nodes = this.getSnapshot();
        await runTransaction(database, ["nodes"], "readwrite", async (transaction) => {
            const table = transaction.objectStore("nodes");
            await table.clear();
            for (const node of nodes) await table.put(node);
        }).catch(logged("nodeAddresses"));
    }

    #open(): Promise<IDBPDatabase<NodesSchema> | null> {
        this.#database ??= this.#factory
            ? openDatabase<NodesSchema>(this.#factory, "alphorn-nodes", (database) => {
                  database.createObjectStore("nodes", { keyPath: "url" });
              }).catch(logged("nodeAddresses", null))
            : Promise.resolve(null);
        return this.#database;
    }
}

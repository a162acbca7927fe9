/**
 * Downloaded files, for reading without a server. They are stored as the server sent them: those of encrypted rooms
 * remain encrypted. While a node answers, files are always requested from it, so that deleted files disappear.
 */
import { logged } from "../../model/failureLog.ts";

const FILE_BYTES_MAX = 20 * 1024 * 1024;
const BYTES_MAX = 200 * 1024 * 1024;

/** The used part of `Cache`. */
export type BrowserCache = Pick<Cache, "match" | "put" | "delete" | "keys">;

export const isFileRequest = (method: string, path: string): boolean =>
    method === "GET" && /^\/_matrix\/client\/v1\/media\/(download|thumbnail)\//.test(path);

export class FileCache {
    readonly #open: () => Promise<BrowserCache>;
    readonly #bytesMax: number;
    /** Sizes by path, least recently used first. */
    #sizes: Map<string, number> | null = null;
    #queue: Promise<unknown> = Promise.resolve();

    constructor(open: () => Promise<BrowserCache>, bytesMax = BYTES_MAX) {
        this.#open = open;
        this.#bytesMax = bytesMax;
    }

    async get(path: string): Promise<Response | null> {
        return (await (await this.#open()).match(path)) ?? null;
    }

    /** Stores a copy. The caller can use the response in the meantime. */
    put(path: string, response: Response): Promise<void> {
        const size = Number(response.headers.get("content-length"));
        if (!response.ok || !(size > 0) || size > FILE_BYTES_MAX) return Promise.resolve();
        const copy = response.clone();
        const keeping = this.#queue.then(() => this.#write(path, copy, size));
        this.#queue = keeping.catch(logged("fileCache"));
        return keeping;
    }

    async #write(path: string, response: Response, size: number): Promise<void> {
        const cache = await this.#open();
        const held = await this.#loadSizes(cache);
        await cache.put(path, response);
        held.delete(path);
        held.set(path, size);
        await this.#evict(cache, held, this.#bytesMax);
    }

    async size(): Promise<number> {
        return sum(await this.#loadSizes(await this.#open()));
    }

    /** Deletes the least recently used files until at most `bytes` remain. Returns true if something was deleted. */
    shrink(bytes: number): Promise<boolean> {
        const shrinking = this.#queue.then(async () => {
            const cache = await this.#open();
            return this.#evict(cache, await this.#loadSizes(cache), bytes);
        });
        this.#queue = shrinking.catch(logged("fileCache"));
        return shrinking;
    }

    async #evict(cache: BrowserCache, held: Map<string, number>, bytes: number): Promise<boolean> {
        let now = sum(held);
        const before = held.size;
        for (const [old, its] of held) {
            if (now <= bytes) break;
            await cache.delete(old);
            held.delete(old);
            now -= its;
        }
        return held.size < before;
    }

    async #loadSizes(cache: BrowserCache): Promise<Map<string, number>> {
        if (this.#sizes) return this.#sizes;
        const held = new Map<string, number>();
        for (const request of await cache.keys()) {
            const url = new URL(request.url);
            const found = await cache.match(request);
            held.set(url.pathname + url.search, Number(found?.headers.get("content-length")) || 0);
        }
        this.#sizes = held;
        return held;
    }
}

function sum(held: ReadonlyMap<string, number>): number {
    return [...held.values()].reduce((all, one) => all + one, 0);
}

/**
 * Downloaded files, for reading without a server. They are stored as the server sent them: those of encrypted rooms
 * remain encrypted.
 *
 * The key of each entry names the message that the file belongs to. So a file and its owner are written in one step, and the list
 * of keys is all that has to be read. A file of several messages is stored for the one that has downloaded it.
 */
import { logged } from "../../model/failureLog.ts";
import type { FileOwner } from "../../model/fileOwner.ts";

const FILE_BYTES_MAX = 20 * 1024 * 1024;
const BYTES_MAX = 200 * 1024 * 1024;
/** As long as the server lets browsers use a file without asking. Administrators can delete one apart from its message. */
const FRESH_MS = 24 * 3_600_000;
/** Follows the path in a key. */
const ENTRY_MARK = "&io.alphorn.entry=";

/** The used part of `Cache`. */
export type BrowserCache = Pick<Cache, "match" | "put" | "delete" | "keys">;

/** `profile`: a picture of a person, a room or a pack of stickers, which belongs to no message. */
export type KeptFor = FileOwner | "profile";

/** Only a request with `keptFor` has its file stored. */
export type FileRequestInit = RequestInit & { keptFor?: KeptFor };

interface Entry {
    path: string;
    keptFor: KeptFor;
    size: number;
    at: number;
}

export const isFileRequest = (method: string, path: string): boolean =>
    method === "GET" && /^\/_matrix\/client\/v1\/media\/(download|thumbnail)\//.test(path);

export class FileCache {
    readonly #open: () => Promise<BrowserCache>;
    readonly #bytesMax: number;
    /** By key, oldest first. */
    #entries: Map<string, Entry> | null = null;
    #queue: Promise<unknown> = Promise.resolve();
    /** How often all files of a room were removed. */
    readonly #generations = new Map<string, number>();
    #isGone: (path: string, owner: FileOwner) => boolean = () => false;

    constructor(open: () => Promise<BrowserCache>, bytesMax = BYTES_MAX) {
        this.#open = open;
        this.#bytesMax = bytesMax;
    }

    /** The latest copy. `freshAt`: only one that can be used at this time without asking the server. */
    async get(path: string, freshAt?: number): Promise<Response | null> {
        const isFresh = ({ at }: Entry): boolean => freshAt === undefined || Math.abs(freshAt - at) < FRESH_MS;
        const isUsable = (entry: Entry): boolean => entry.path === path && isFresh(entry) && !this.#isEntryGone(entry);

        const entries = this.#entries ?? (await this.#enqueue(async (_cache, all) => all));
        const [key] = [...entries].findLast(([, entry]) => isUsable(entry)) ?? [];

        return (key && (await (await this.#open()).match(key))) || null;
    }

    /**
     * Call this before the request. The function that it returns stores a copy of the response, unless the file is gone by
     * then. The caller can use the response in the meantime.
     */
    writer(path: string, keptFor: KeptFor, at: number): (response: Response) => Promise<void> {
        const generation = this.#generationOf(keptFor);

        return async (response) => {
            if (response.status === 404) return this.#remove((entry) => entry.path === path);

            const size = Number(response.headers.get("content-length"));
            if (!response.ok || !(size > 0) || size > FILE_BYTES_MAX) return;

            // A slow download must not keep removals waiting.
            const copy = new Response(await response.clone().arrayBuffer(), { headers: response.headers });
            const entry = { path, keptFor, size, at };

            await this.#enqueue(async (cache, entries) => {
                if (generation !== this.#generationOf(keptFor) || this.#isEntryGone(entry)) return;

                await deleteWhere(cache, entries, (old) => old.path === path && hasSameOwner(old, entry));
                await cache.put(keyOf(entry), copy);
                entries.set(keyOf(entry), entry);
                await evict(cache, entries, this.#bytesMax);
            });
        };
    }

    /** Removes the files that are gone, and those without an owner. `isGone` also judges all later downloads. */
    removeGone(isGone: (path: string, owner: FileOwner) => boolean): Promise<void> {
        this.#isGone = isGone;

        return this.#remove((entry) => this.#isEntryGone(entry));
    }

    deleteRoom(roomId: string): Promise<void> {
        this.#generations.set(roomId, (this.#generations.get(roomId) ?? 0) + 1);

        return this.#remove(({ keptFor }) => keptFor !== "profile" && keptFor.roomId === roomId);
    }

    size(): Promise<number> {
        return this.#enqueue(async (_cache, entries) => sum(entries));
    }

    /** Deletes the oldest files until at most `bytes` remain. Returns true if something was deleted. */
    shrink(bytes: number): Promise<boolean> {
        return this.#enqueue((cache, entries) => evict(cache, entries, bytes));
    }

    #isEntryGone({ path, keptFor }: Entry): boolean {
        return keptFor !== "profile" && this.#isGone(path, keptFor);
    }

    #generationOf(keptFor: KeptFor): number {
        return keptFor === "profile" ? 0 : (this.#generations.get(keptFor.roomId) ?? 0);
    }

    #remove(isGone: (entry: Entry) => boolean): Promise<void> {
        return this.#enqueue((cache, entries) => deleteWhere(cache, entries, isGone));
    }

    #enqueue<T>(work: (cache: BrowserCache, entries: Map<string, Entry>) => Promise<T>): Promise<T> {
        const turn = this.#queue.then(async () => {
            const cache = await this.#open();
            this.#entries ??= await readEntries(cache);
            return work(cache, this.#entries);
        });
        this.#queue = turn.catch(logged("fileCache"));

        return turn;
    }
}

/** Up to version 1.2, a key was only the path. Such a file is deleted, because its message may be gone. */
async function readEntries(cache: BrowserCache): Promise<Map<string, Entry>> {
    const entries = new Map<string, Entry>();

    for (const request of await cache.keys()) {
        const [, written] = request.url.split(ENTRY_MARK);
        if (written) entries.set(request.url, JSON.parse(decodeURIComponent(written)) as Entry);
        else await cache.delete(request);
    }

    return entries;
}

function keyOf(entry: Entry): string {
    return `${entry.path.split("?")[0]}?${ENTRY_MARK}${encodeURIComponent(JSON.stringify(entry))}`;
}

function hasSameOwner(one: Entry, other: Entry): boolean {
    const idOf = ({ keptFor }: Entry): string => (keptFor === "profile" ? keptFor : keptFor.eventId);

    return idOf(one) === idOf(other);
}

async function deleteWhere(
    cache: BrowserCache,
    entries: Map<string, Entry>,
    isGone: (entry: Entry) => boolean,
): Promise<void> {
    for (const [key, entry] of entries) {
        if (!isGone(entry)) continue;

        await cache.delete(key);
        entries.delete(key);
    }
}

async function evict(cache: BrowserCache, entries: Map<string, Entry>, bytes: number): Promise<boolean> {
    let total = sum(entries);
    const before = entries.size;

    for (const [key, { size }] of entries) {
        if (total <= bytes) break;

        await cache.delete(key);
        entries.delete(key);
        total -= size;
    }

    return entries.size < before;
}

function sum(entries: ReadonlyMap<string, Entry>): number {
    return [...entries.values()].reduce((all, { size }) => all + size, 0);
}

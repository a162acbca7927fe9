/** Promise-based access to the search index in its worker. */
import type { IndexResponse, RoomProgress, IndexRequest } from "../../model/indexProtocol.ts";
import type { IndexChange, SearchDoc, SearchResult, SearchQuery } from "../../model/search.ts";

type WithoutId<T> = T extends unknown ? Omit<T, "id"> : never;

export class LocalIndex {
    readonly #worker: Worker;
    readonly #pending = new Map<
        number,
        { resolve: (response: IndexResponse) => void; reject: (error: Error) => void }
    >();
    #nextId = 1;
    #hasFailed = false;

    constructor() {
        this.#worker = new Worker(new URL("./index.worker.ts", import.meta.url), { type: "module" });
        this.#worker.onmessage = ({ data }: MessageEvent<IndexResponse>) => {
            const one = this.#pending.get(data.id);
            this.#pending.delete(data.id);
            if (data.failed) one?.reject(new Error("the index failed"));
            else one?.resolve(data);
        };
        this.#worker.onerror = () => {
            this.#hasFailed = true;
            for (const { reject } of this.#pending.values()) reject(new Error("the index failed"));
            this.#pending.clear();
        };
    }

    open(key: CryptoKey): Promise<IndexResponse> {
        return this.#request({ type: "open", key });
    }

    apply(changes: readonly IndexChange[], docs: readonly SearchDoc[]): Promise<IndexResponse> {
        return this.#request({ type: "apply", changes, docs });
    }

    async progress(room: string, progress: RoomProgress): Promise<void> {
        await this.#request({ type: "progress", room, progress });
    }

    async find(query: SearchQuery): Promise<SearchResult> {
        return (await this.#request({ type: "find", query })).found!;
    }

    close(): void {
        this.#worker.terminate();
    }

    #request(what: WithoutId<IndexRequest>): Promise<IndexResponse> {
        if (this.#hasFailed) return Promise.reject(new Error("the index failed"));

        const id = this.#nextId++;
        return new Promise((resolve, reject) => {
            this.#pending.set(id, { resolve, reject });
            this.#worker.postMessage({ id, ...what });
        });
    }
}

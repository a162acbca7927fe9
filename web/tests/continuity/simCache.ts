import type { BrowserCache } from "../../src/continuity/history/fileCache.ts";

/** An in-memory `Cache`. */
export class SimCache implements BrowserCache {
    readonly held = new Map<string, Response>();
    readonly #key = (of: RequestInfo | URL): string =>
        new URL(of instanceof Request ? of.url : String(of), "http://node1").href;
    match = async (of: RequestInfo | URL) => this.held.get(this.#key(of))?.clone();
    put = async (of: RequestInfo | URL, response: Response) => void this.held.set(this.#key(of), response);
    delete = async (of: RequestInfo | URL) => this.held.delete(this.#key(of));
    keys = async () => [...this.held.keys()].map((url) => new Request(url));
}

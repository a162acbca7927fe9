/**
 * The last response to each request that the client sends at startup, so that it can start without a server. These
 * responses contain no messages.
 */

import type { SessionDatabase } from "../sessionDatabase.ts";

const CACHEABLE: readonly { method: string; path: RegExp }[] = [
    { method: "GET", path: /^\/_matrix\/client\/versions$/ },
    { method: "GET", path: /^\/_matrix\/client\/v3\/pushrules\/$/ },
    { method: "GET", path: /^\/_matrix\/client\/v3\/capabilities$/ },
    { method: "GET", path: /^\/_matrix\/client\/v3\/account\/whoami$/ },
    { method: "GET", path: /^\/_matrix\/client\/v3\/rooms\/[^/]+\/members$/ },
    { method: "GET", path: /^\/_matrix\/client\/v3\/profile\/[^/]+$/ },
    { method: "GET", path: /^\/_matrix\/client\/v1\/rooms\/[^/]+\/hierarchy$/ },
];

export class ResponseCache {
    readonly #database: SessionDatabase;
    readonly #written = new Map<string, string>();

    constructor(database: SessionDatabase) {
        this.#database = database;
    }

    keyOf(method: string, path: string, body: unknown): string | null {
        const plain = path.split("?")[0] ?? path;
        if (!CACHEABLE.some((one) => one.method === method && one.path.test(plain))) return null;
        return `${method} ${path} ${typeof body === "string" ? body : ""}`;
    }

    async put(key: string, body: string, at: number): Promise<void> {
        // Identical responses are only written once.
        if (this.#written.get(key) === body) return;
        this.#written.set(key, body);
        await this.#database.put("answers", { key, body, at });
    }

    async get(key: string): Promise<string | null> {
        const body = (await this.#database.get("answers", key))?.body;
        return typeof body === "string" ? body : null;
    }
}

/**
 * Sync responses since the SDK last wrote its store, which it does every few minutes. Without them, a page that is
 * opened without a server would miss the latest messages: the SDK requests what follows its stored token, and the
 * journal responds like the server. Encrypted messages remain encrypted.
 *
 * Responses are never changed. What is gone leaves the journal because the SDK's store is cleaned and written.
 */

import { runTransaction } from "../database.ts";
import type { JournalEntry, SessionDatabase } from "../sessionDatabase.ts";

/** More than twice the interval in which the SDK writes its store. */
const AGE_MAX_MS = 15 * 60 * 1000;
const BYTES_MAX = 16 * 1024 * 1024;

interface Summary {
    since: string;
    next: string;
    at: number;
    size: number;
}

export class SyncJournal {
    readonly #database: SessionDatabase;
    /** The stored responses, oldest first. */
    #entries: Summary[] | null = null;

    constructor(database: SessionDatabase) {
        this.#database = database;
    }

    /** Stores the response to a sync request with the token `since`. */
    async add(since: string, next: string, body: string, at: number): Promise<void> {
        // The response contains nothing new.
        if (since === next) return;
        const held = await this.#loadEntries();
        // The server has answered again where an earlier page had gone on. What followed there is never requested again.
        const replaced = chainFrom(held, since);
        const old = [...replaced];
        held.splice(0, held.length, ...held.filter((one) => !replaced.has(one.since)), {
            since,
            next,
            at,
            size: body.length,
        });
        const entry: JournalEntry = { since, next, body, at, taken: false };
        let bytes = held.reduce((sum, one) => sum + one.size, 0);
        while (held[0] && held.length > 1 && (at - held[0].at > AGE_MAX_MS || bytes > BYTES_MAX)) {
            bytes -= held[0].size;
            old.push(held[0].since);
            held.shift();
        }
        await runTransaction(this.#database, ["journal"], "readwrite", async (transaction) => {
            const table = transaction.objectStore("journal");
            for (const one of old) if (one !== since) await table.delete(one);
            await table.put(entry);
        });
    }

    /** Called when the SDK requests what follows this response: it has processed it. */
    async markProcessed(since: string): Promise<void> {
        await runTransaction(this.#database, ["journal"], "readwrite", async (transaction) => {
            const table = transaction.objectStore("journal");
            const entry = await table.get(since);
            if (entry && !entry.taken) await table.put({ ...entry, taken: true });
        });
    }

    /** Returns the response to this token, or null if it is not stored. */
    async get(since: string): Promise<string | null> {
        const entry = await this.#database.get("journal", since);
        if (!entry) return null;
        if (!entry.taken) return entry.body;
        // Messages to this device have been processed already, and could not be decrypted a second time.
        const body = JSON.parse(entry.body) as Record<string, unknown>;
        delete body.to_device;
        return JSON.stringify(body);
    }

    /** Deletes all responses but those that follow this token, up to which the SDK has written its store. */
    async keepAfter(token: string | null): Promise<void> {
        const held = await this.#loadEntries();
        const kept = chainFrom(held, token);
        const old = held.filter(({ since }) => !kept.has(since));
        if (old.length === 0) return;

        await runTransaction(this.#database, ["journal"], "readwrite", (transaction) =>
            Promise.all(old.map(({ since }) => transaction.objectStore("journal").delete(since))),
        );
        held.splice(0, held.length, ...held.filter((entry) => !old.includes(entry)));
    }

    async #loadEntries(): Promise<Summary[]> {
        if (this.#entries) return this.#entries;
        const all = await this.#database.getAll("journal");
        all.sort((a, b) => a.at - b.at);
        this.#entries ??= all.map(({ since, next, at, body }) => ({ since, next, at, size: body.length }));
        return this.#entries;
    }
}

/** The tokens of the responses that follow each other from this one on. */
function chainFrom(entries: readonly Summary[], token: string | null): Set<string> {
    const nextOf = new Map(entries.map(({ since, next }) => [since, next]));
    const chain = new Set<string>();

    for (let since = token; since !== null && !chain.has(since); since = nextOf.get(since) ?? null) chain.add(since);

    return chain;
}

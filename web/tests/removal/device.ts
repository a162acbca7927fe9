/** A page with the real stores and `Removal`, in place of whose client the test passes on syncs and changes. */
import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { openDB } from "idb";
import { onTestFinished } from "vitest";
import { Removal } from "../../src/client/removal/removal.ts";
import { logErrorsOnly } from "../../src/client/sdk/internals.ts";
import { SyncStore } from "../../src/client/sdk/syncStore.ts";
import { serveSyncStore } from "../../src/client/sdk/syncStoreCommands.ts";
import { StoredValue } from "../../src/client/storedValue.ts";
import { FileCache } from "../../src/continuity/history/fileCache.ts";
import { History } from "../../src/continuity/history/history.ts";
import { SyncJournal } from "../../src/continuity/history/syncJournal.ts";
import { openSessionDatabase } from "../../src/continuity/sessionDatabase.ts";
import type { StoredEvent } from "../../src/model/remains.ts";
import { SimCache } from "../continuity/simCache.ts";
import { MemoryStorage } from "../memoryStorage.ts";
import { HOUR_MS, ROOM, wordsIn } from "./events.ts";

logErrorsOnly();

function startWorker(): Worker {
    const worker = { postMessage: (data: never) => setImmediate(receive, structuredClone(data)), terminate() {} };
    const receive = serveSyncStore((data) =>
        setImmediate(() => (worker as unknown as Worker).onmessage?.({ data: structuredClone(data) } as MessageEvent)),
    );

    return worker as unknown as Worker;
}

function failToStartWorker(): Worker {
    throw new Error("no workers");
}

/** The batch of events that begins with `$n` lies between the tokens `tn` and that of the next batch. */
export function responseWith(events: StoredEvent[], limited = false) {
    const numberOf = (event: StoredEvent | undefined) => Number(String(event?.event_id).slice(1));
    const timeline = { events, limited, prev_batch: `t${numberOf(events[0])}` };

    return { next_batch: `t${numberOf(events.at(-1)) + 1}`, rooms: { join: { [ROOM]: { timeline } } } };
}

export class Device {
    readonly cache = new SimCache();
    readonly vault = new MemoryStorage();

    constructor() {
        globalThis.indexedDB = new IDBFactory();
    }

    /** The words in all databases and files. */
    async words(): Promise<string[]> {
        const found: unknown[] = [[...this.vault.entries], [...this.cache.held.keys()]];
        for (const file of this.cache.held.values()) found.push(await file.clone().text());

        for (const { name } of await indexedDB.databases()) {
            const database = await openDB(name!);
            for (const store of database.objectStoreNames) found.push(await database.getAll(store));
            database.close();
        }

        return wordsIn(found);
    }

    async open({ hasWorker = true } = {}) {
        const database = await openSessionDatabase(indexedDB, "@anna:test", "A");
        const history = new History(database, () => 1);
        const journal = new SyncJournal(database);
        const files = new FileCache(async () => this.cache);
        const syncStore = new SyncStore(hasWorker ? startWorker : failToStartWorker);
        await syncStore.startup();

        const lifetime = new AbortController();
        const failures = new StoredValue<Record<string, string[]>>(this.vault, "failures");
        const places = { stores: { history, journal, files }, syncStore, inMemory: [], failures };
        const removal = new Removal({ ...places, cleanPushKeys: async () => {} }, lifetime.signal);
        await removal.start();
        onTestFinished(() => lifetime.abort());

        let since = await syncStore.getSavedSyncToken();
        let previous: string | null = null;

        return {
            database,
            history,
            journal,
            files,
            syncStore,
            removal,

            /** In the order of the real client. `report` runs while the response is processed. */
            async sync(events: StoredEvent[], { limited = false, report = () => {} } = {}) {
                const response = responseWith(events, limited);
                const token = response.rooms.join[ROOM].timeline.prev_batch;
                if (since) await journal.add(since, response.next_batch, JSON.stringify(response), 1);

                report();
                const written = history.addLive(ROOM, { events, token, previous: limited ? null : previous });
                await syncStore.setSyncData(response as never);
                await syncStore.save(!since);
                await written;

                [since, previous] = [response.next_batch, events.at(-1)!.event_id as string];
            },

            deleted: (n: number) => removal.add({ kind: "deleted", roomId: ROOM, eventId: `$${n}`, deletion: null }),
            expired: (hours: number) => removal.add({ kind: "expired", roomId: ROOM, before: hours * HOUR_MS }),

            /** Begins the download of the file of message `$n`. Returns the function that ends it. */
            download(n: number, word: string) {
                const owner = { roomId: ROOM, eventId: `$${n}`, sender: "@ben:test", at: n * HOUR_MS, edit: null };
                const write = files.writer(`/download/test/${n}`, owner, 1);

                return () => write(new Response(`word-${word}`, { headers: { "content-length": "10" } }));
            },

            async timeline(): Promise<StoredEvent[]> {
                return ((await syncStore.getSavedSync())?.roomsData.join[ROOM]?.timeline.events ?? []) as never;
            },

            /** Like a closed tab, it writes nothing more. */
            async close() {
                lifetime.abort();
                database.close();
                await syncStore.destroy();
            },
        };
    }
}

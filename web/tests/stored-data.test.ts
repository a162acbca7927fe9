/**
 * A page opens what an earlier version stored in the browser: session, draft, unsent messages with their files, history,
 * cached responses, nodes and search index.
 *
 * `fixtures/browser-data.json` holds the databases that the client of commit bc3444f wrote, with keys that can be read.
 * If a format has to change, keep this file, and let the client convert the data.
 */
import "fake-indexeddb/auto";
import { beforeAll, expect, test } from "vitest";
import { Drafts } from "../src/client/messages/drafts.ts";
import { loadSession, openVault } from "../src/client/session/session.ts";
import { Continuity } from "../src/continuity/continuity.ts";
import { ResponseCache } from "../src/continuity/history/responseCache.ts";
import { SyncJournal } from "../src/continuity/history/syncJournal.ts";
import { browserRuntime } from "../src/continuity/runtime.ts";
import { openSessionDatabase } from "../src/continuity/sessionDatabase.ts";
import type { IndexResponse } from "../src/model/indexProtocol.ts";
import databases from "./fixtures/browser-data.json";

const ANNA = "@anna:example.org";
const WARD = "!ward:example.org";

async function decode(value: unknown): Promise<unknown> {
    if (Array.isArray(value)) return Promise.all(value.map(decode));
    if (typeof value !== "object" || value === null) return value;
    const { $key, $bytes, $buffer } = value as Record<string, string>;
    if ($key)
        return crypto.subtle.importKey("jwk", { kty: "oct", k: $key, alg: "A256GCM" }, "AES-GCM", false, [
            "encrypt",
            "decrypt",
        ]);
    if ($bytes) return Uint8Array.from(Buffer.from($bytes, "base64"));
    if ($buffer) return Uint8Array.from(Buffer.from($buffer, "base64")).buffer;
    return Object.fromEntries(
        await Promise.all(Object.entries(value).map(async ([name, inner]) => [name, await decode(inner)])),
    );
}

beforeAll(async () => {
    for (const { name, version, stores } of databases) {
        const records = await Promise.all(
            stores.map((store) => Promise.all(store.records.map((record) => decode(record)))),
        );
        await new Promise<void>((resolve, reject) => {
            const request = indexedDB.open(name, version);
            request.onerror = () => reject(request.error);
            request.onsuccess = () => resolve(request.result.close());
            request.onupgradeneeded = () => {
                for (const [at, { name: store, keyPath, autoIncrement, indexes }] of stores.entries()) {
                    const table = request.result.createObjectStore(store, { keyPath, autoIncrement });
                    for (const index of indexes) table.createIndex(index.name, index.keyPath, { unique: index.unique });
                    for (const { key, value } of records[at] as { key?: IDBValidKey; value: unknown }[])
                        table.put(value, key);
                }
            };
        });
    }
});

function continuity(): Continuity {
    return new Continuity({
        runtime: browserRuntime(),
        home: "https://a.example.org",
        indexedDB,
        storage: null,
        locks: null,
        channel: () => null,
        id: () => "new",
        lastContactStorage: null,
        files: null,
    });
}

test("session and drafts", async () => {
    expect(await loadSession()).toMatchObject({
        userId: ANNA,
        deviceId: "ANNA1",
        accessToken: "token-of-anna",
        since: 1_797_000_000_000,
    });
    expect((await Drafts.open(await openVault())).get(WARD)).toBe("The night shift is");
});

test("unsent messages and their files", async () => {
    const { outbox } = await continuity().openSession(ANNA, "ANNA1");
    const { items } = outbox.getSnapshot();
    expect(items.map(({ txnId, state, content }) => [txnId, state, content.body])).toEqual([
        ["a0", "waiting", "Written without a server"],
        ["a1", "waiting", "plan.txt"],
        ["a2", "refused", "Too late"],
    ]);
    const [file] = await outbox.files(items[1]!);
    expect(await file?.blob.text()).toBe("Anna, then Beat");
    expect((await outbox.add({ roomId: WARD, type: "m.room.message", content: {} })).order).toBeGreaterThan(
        items[2]!.order,
    );
});

test("unsent messages are sent, and then keep neither text nor file", async () => {
    const session = await continuity().openSession(ANNA, "ANNA1");
    const sent: unknown[] = [];
    session.startSending({
        send: async ({ txnId, content }) => `$${sent.push([txnId, content.body])}`,
        upload: async ({ content }, [file]) => ({ ...content, body: await file?.blob.text() }),
        recall: async () => null,
    });
    await expect.poll(() => session.outbox.getSnapshot().unsent).toBe(0);
    session.close();
    expect(sent.slice(0, 2)).toEqual([
        ["a0", "Written without a server"],
        ["a1", "Anna, then Beat"],
    ]);

    const { items } = (await continuity().openSession(ANNA, "ANNA1")).outbox.getSnapshot();
    expect(items.flatMap(({ content }) => content.body ?? [])).toEqual(["Too late"]);
    expect(await (await openSessionDatabase(indexedDB, ANNA, "ANNA1")).count("blobs")).toBe(0);
});

test("history, cached responses and nodes", async () => {
    const page = continuity();
    const session = await page.openSession(ANNA, "ANNA1");
    const older = await session.history?.readOlder(WARD, "t4", 10);
    expect(older?.chunk.map((event) => event.event_id)).toEqual(["$3", "$2"]);
    expect(older?.state).toMatchObject([{ state_key: "@beat:example.org" }]);
    expect(older?.end).toBe("t2");
    const database = await openSessionDatabase(indexedDB, ANNA, "ANNA1");
    expect(await new ResponseCache(database).get("GET /_matrix/client/versions ")).toBe('{"versions":["v1.19"]}');
    const journal = new SyncJournal(database);
    // The device has processed the messages to it: they must not be delivered twice.
    expect(await journal.get("s1")).toBe('{"next_batch":"s2"}');
    expect(await journal.get("s2")).toBe('{"next_batch":"s3"}');
    await page.addresses.load();
    expect(page.addresses.urls).toEqual(["https://a.example.org", "https://b.example.org"]);
});

test("search index", async () => {
    const responses: IndexResponse[] = [];
    let request: (event: { data: unknown }) => void = () => undefined;
    Object.assign(globalThis, {
        addEventListener: (_type: string, listener: typeof request) => (request = listener),
        postMessage: (response: IndexResponse) => responses.push(response),
    });
    await import("../src/client/search/index.worker.ts");
    request({ data: { id: 1, type: "open", key: (await openVault()).sealingKey } });
    request({ data: { id: 2, type: "find", query: { words: "fridge", room: null, since: 0, limit: 5 } } });
    await expect.poll(() => responses.length).toBe(2);
    expect(responses[0]).toMatchObject({ state: { size: 1 }, rooms: { [WARD]: { from: "t2", complete: false } } });
    expect(JSON.stringify(responses[1]?.found)).toContain("The fridge is repaired");
});

import "fake-indexeddb/auto";
import { openDB } from "idb";
import { IndexedDBStore } from "matrix-js-sdk";
import { expect, test, vi } from "vitest";
import { failureLines } from "../../src/model/failureLog.ts";
import type { StoredEvent } from "../../src/model/remains.ts";
import databases from "../fixtures/browser-data.json";
import { Device, responseWith } from "./device.ts";
import { bundling, edit, message, quoting, redaction, ROOM, topic, wordsIn } from "./events.ts";

const idsOf = (events: readonly StoredEvent[] = []) => events.map(({ event_id }) => event_id);
const pageOf = (chunk: StoredEvent[], end?: string) => ({ chunk, state: [], start: "", end });

test.each([true, false])("deleted and replaced text leaves every store (worker: %s)", async (hasWorker) => {
    const device = new Device();
    const page = await device.open({ hasWorker });
    await page.sync([message(1, "deleted"), message(2, "dose"), message(3, "kept")]);
    await page.sync([edit(4, 1, "deletedEdit"), edit(5, 2, "secondDose"), message(6, "recent")]);
    await page.download(6, "photo")();
    await page.download(3, "keptPhoto")();
    expect(await device.words()).toEqual(expect.arrayContaining(["deletedEdit", "photo", "recent", "secondDose"]));

    await page.sync([redaction(7, 1), edit(8, 2, "thirdDose"), redaction(9, 6)], { report: () => page.deleted(6) });
    await page.removal.settled();

    expect(await device.words()).toEqual(["kept", "keptPhoto", "thirdDose"]);
    await page.close();
    const next = await device.open();
    expect((await next.timeline())[1]).toMatchObject(bundling({ "m.replace": edit(8, 2, "thirdDose") }));
});

test("changes in a gap reach what the sync store has only on the disk, and what only the history has", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "written"), message(2, "dose")]);
    await page.sync([message(3, "journalled")]);

    const report = () => {
        for (const n of [1, 3]) page.deleted(n);
        page.removal.add({ kind: "edited", roomId: ROOM, eventId: "$2", edit: edit(9, 2, "newDose") });
    };
    await page.sync([message(20, "later")], { limited: true, report });
    await page.removal.settled();

    expect(await device.words()).toEqual(["later", "newDose"]);
});

test("expired messages go with their edits and files, and the history can still be paged", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([topic(1, "topic"), message(2, "old")]);
    await page.sync([message(3, "old"), message(4, "young")]);
    await page.sync([edit(5, 2, "oldEdit")]);
    await page.sync([message(6, "young")]);
    await page.download(2, "oldPhoto")();
    await page.removal.settled();
    const size = await page.history.size();

    page.expired(4);
    await page.removal.settled();

    expect(await device.words()).toEqual(["topic", "young"]);
    expect(idsOf((await page.history.readOlder(ROOM, "t6", 10))?.chunk)).toEqual(["$5", "$4", "$3", "$2", "$1"]);
    expect(await page.history.size()).toBeLessThan(size);

    // The server's page has an older message, which expires later than the device has looked.
    await page.history.addOlder(ROOM, "t1", pageOf([message(4.5, "late")]));
    page.expired(5);
    await page.removal.settled();
    expect(await device.words()).toEqual(["topic", "young"]);
});

test("an expiry with nothing to do opens no transaction", async () => {
    const page = await new Device().open();
    await page.sync([message(1, "old"), message(9, "young")]);
    page.expired(2);
    await page.removal.settled();

    const transaction = vi.spyOn(IDBDatabase.prototype, "transaction");
    page.expired(3);
    await page.removal.settled();

    expect(transaction).not.toHaveBeenCalled();
    transaction.mockRestore();
});

test("an erasure of many messages takes few transactions, and one write of the sync store", async () => {
    const device = new Device();
    const page = await device.open();
    const numbers = Array.from({ length: 250 }, (_, n) => n + 1);
    await page.sync(numbers.map((n) => message(n, "erased")));
    await page.removal.settled();

    const transaction = vi.spyOn(IDBDatabase.prototype, "transaction");
    for (const n of numbers) page.deleted(n);
    await page.removal.settled();

    const stores = transaction.mock.calls.map(([names]) => [names].flat());
    transaction.mockRestore();
    expect(stores.filter((names) => names.includes("events"))).toHaveLength(3);
    expect(stores.filter((names) => names.includes("sync"))).toHaveLength(1);
    expect(await device.words()).toEqual([]);
});

test("late syncs, pages, downloads and deferred writes bring nothing back", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(10, "kept")]);
    const endDownload = page.download(8, "photo");
    page.history.deferLive(ROOM, { events: [message(11, "deferred")], token: "t11", previous: "$10" });

    for (const n of [8, 11, 12]) page.deleted(n);
    page.expired(5);
    await page.removal.settled();

    await endDownload();
    await page.download(2, "expiredPhoto")();
    await page.history.addOlder(ROOM, "t10", pageOf([edit(9, 8, "edit"), message(8, "paged"), message(2, "expired")]));
    await page.sync([message(12, "replayed")]);
    await page.removal.settled();
    expect(await device.words()).toEqual(["kept"]);

    // The server goes on serving the edits of a deleted message, and a node may be behind.
    await page.close();
    const next = await device.open();
    await next.history.addOlder(ROOM, "t10", pageOf([edit(9, 8, "edit")], "t9"));
    await next.history.addOlder(ROOM, "t9", pageOf([message(8, "paged")]));
    expect(await device.words()).toEqual(["kept"]);
});

test("a page that is scrolled to later knows the deletions and edits that follow it", async () => {
    const device = new Device();
    const first = await device.open();
    await first.sync([redaction(10, 1), edit(11, 2, "latest")]);
    await first.close();

    const next = await device.open();
    await next.history.addOlder(ROOM, "t10", pageOf([edit(9, 1, "deleted"), edit(8, 2, "replaced")], "t8"));

    expect(await device.words()).toEqual(["latest"]);
});

test("after too many changes, a room keeps only what follows them", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "old")]);
    await page.sync([message(2, "old")]);
    await page.download(1, "photo")();
    const endDownload = page.download(2, "latePhoto");

    const report = () => page.removal.add({ kind: "missed", roomId: ROOM });
    await page.sync([message(20, "new")], { limited: true, report });
    await endDownload();
    await page.removal.settled();

    expect(await device.words()).toEqual(["new"]);
    expect(wordsIn(await page.timeline())).toEqual(["new"]);
    expect(wordsIn(await page.database.getAll("events"))).toEqual(["new"]);
});

test("the sync store does not pass a change before the other stores have applied it", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "a")]);
    await page.download(1, "photo")();

    let endDeletion!: (error: Error) => void;
    vi.spyOn(device.cache, "delete").mockReturnValueOnce(new Promise((_resolve, reject) => (endDeletion = reject)));
    await page.sync([redaction(2, 1)], { report: () => page.deleted(1) });
    const saved = page.syncStore.save(true);
    await page.timeline();
    await page.close();
    endDeletion(new Error("closed"));
    await saved;

    const next = await device.open();
    expect(await next.syncStore.getSavedSyncToken()).toBe("t2");
    await next.removal.settled();
    expect(await next.journal.get("t2")).toContain("m.room.redaction");

    await next.sync([redaction(2, 1)], { report: () => next.deleted(1) });
    await next.removal.settled();
    expect(await device.words()).toEqual([]);
});

test("responses that an earlier page received, and that the server has answered again, leave the journal", async () => {
    const device = new Device();
    const first = await device.open();
    await first.sync([message(1, "a")]);
    await first.removal.settled();
    await first.journal.add("t2", "t3", "word-deleted", 1);
    await first.journal.add("t3", "t4", "word-deleted", 1);

    await first.journal.add("t2", "t9", "word-b", 1);

    expect(await device.words()).toEqual(["a", "b"]);
});

test("a removal that fails is logged and repeated, and holds up no other store", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "text")]);
    await page.download(1, "photo")();

    const failing = vi.spyOn(device.cache, "delete").mockRejectedValue(new Error("busy"));
    page.deleted(1);
    await page.removal.settled();
    expect(await device.words()).toEqual(["photo"]);
    expect(failureLines().join()).toContain("removal from files");

    failing.mockRestore();
    await expect.poll(() => device.words()).toEqual([]);
    await expect.poll(() => device.vault.entries.get("failures")).toEqual({});
});

test("the next page finishes a removal that has failed", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "text"), message(2, "kept")]);
    await page.download(1, "photo")();

    const failing = vi.spyOn(device.cache, "delete").mockRejectedValue(new Error("busy"));
    page.deleted(1);
    await page.removal.settled();
    await page.close();
    failing.mockRestore();

    const next = await device.open();
    await next.removal.settled();
    expect(await device.words()).toEqual(["kept"]);
    expect(wordsIn(await next.database.getAll("events"))).toEqual(["kept"]);
});

test("messages that a wrong clock has removed are asked for again", async () => {
    const device = new Device();
    const page = await device.open();
    await page.sync([message(1, "a"), message(5, "b")]);
    await page.sync([message(20, "c")]);
    page.expired(10);
    await page.removal.settled();

    page.expired(2);
    await page.removal.settled();
    expect(idsOf(await page.timeline())).toEqual(["$20"]);

    await page.history.addOlder(ROOM, "t20", pageOf([message(5, "b")]));
    expect(await device.words()).toEqual(["b", "c"]);
});

const FIRST_SEGMENT_EVENTS = 150;

/** Writes the stores as version 1.2 did, whose schema is that of the fixture. */
async function storeAsVersion12(device: Device, behindGap: StoredEvent[], events: StoredEvent[]): Promise<void> {
    const { stores } = databases.find(({ name }) => name.startsWith("alphorn-kept"))!;
    const database = await openDB("alphorn-kept:@anna:test:A", 1, {
        upgrade(created) {
            for (const { name, keyPath, autoIncrement, indexes } of stores) {
                const store = created.createObjectStore(name, { keyPath, autoIncrement });
                for (const index of indexes) store.createIndex(index.name, index.keyPath, { unique: index.unique });
            }
        },
    });

    const chains = [behindGap, events.slice(0, FIRST_SEGMENT_EVENTS), events.slice(FIRST_SEGMENT_EVENTS)];
    for (const [segment, chain] of chains.entries()) {
        const at = { room: ROOM, segment };
        for (const [place, event] of chain.entries()) {
            const previous = events[events.indexOf(event) - 1]?.event_id ?? null;
            await database.put("events", { ...at, place, id: event.event_id, event, previous });
        }

        const last = chain.length - 1;
        await database.put("segments", { ...at, first: 0, last, before: null, bytes: 1e6, usedAt: 1 });
        await database.put("tokens", { ...at, token: `start${segment}`, place: 0 });
        await database.put("tokens", { ...at, token: "end", place: last });
    }
    await database.put("journal", { since: "t0", next: "t1", body: JSON.stringify(events), at: 1, taken: true });
    database.close();

    const syncStore = new IndexedDBStore({ indexedDB, dbName: "alphorn-sync" });
    await syncStore.startup();
    await syncStore.setSyncData(responseWith(events) as never);
    await syncStore.save(true);
    await syncStore.destroy();

    await device.cache.put("/_matrix/client/v1/media/download/test/x?allow_redirect=true", new Response("word-photo"));
}

test("what version 1.2 has stored is cleaned, also in several attempts, and the rest still opens", async () => {
    const device = new Device();
    const filling = Array.from({ length: 220 }, (_, n) => message(n + 10, "kept"));
    const events = [
        message(1, "expired"),
        message(2, "deleted", bundling({ "m.replace": edit(3, 2, "deletedEdit") })),
        edit(3, 2, "deletedEdit"),
        message(4, "dose"),
        edit(5, 4, "secondDose"),
        message(6, "root", bundling({ "m.thread": { count: 1, latest_event: message(7, "deletedReply") } })),
        quoting(8, 2, "deleted", "reply"),
        ...filling,
        edit(300, 4, "thirdDose"),
        edit(301, 1, "expiredEdit"),
        redaction(302, 2),
    ];
    await storeAsVersion12(device, [message(2.5, "deletedInGap")], events);

    const interrupted = await device.open();
    await interrupted.history.readOlder(ROOM, "end", 1);
    await interrupted.close();
    await interrupted.removal.settled();
    expect(await device.words()).toContain("deletedEdit");

    const page = await device.open();
    page.expired(2);
    await page.removal.settled();

    expect(await device.words()).toEqual(["kept", "reply", "root", "thirdDose"]);
    expect(idsOf((await page.history.readOlder(ROOM, "end", 500))?.chunk)).toEqual(
        idsOf(events.slice(0, -1)).reverse(),
    );
    expect(idsOf(await page.timeline())).toEqual(idsOf(events));

    page.expired(250);
    await page.removal.settled();
    expect(await device.words()).toEqual([]);
});

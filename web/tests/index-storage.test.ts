/** What the search index leaves on the device. */
import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { openDB } from "idb";
import { beforeEach, expect, test } from "vitest";
import { IndexSlices } from "../src/client/search/indexSlices.ts";
import { MessageIndex, type IndexChange, type SearchDoc } from "../src/model/search.ts";

const key = await crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
const [room, sender] = ["!r", "@ben:x"];

beforeEach(() => {
    globalThis.indexedDB = new IDBFactory();
});

const doc = (id: string, text: string, more: Partial<SearchDoc> = {}): SearchDoc => ({
    ...{ id, room, sender, text, at: 10, kind: "text", edit: 0 },
    ...more,
});

const database = () =>
    openDB("alphorn-index", 1, { upgrade: (db) => void db.createObjectStore("slices", { autoIncrement: true }) });

async function storedText(): Promise<string> {
    const slices = await (await database()).getAll("slices");
    const plain = await Promise.all(
        slices.map(({ iv, bytes }) => crypto.subtle.decrypt({ name: "AES-GCM", iv }, key, bytes)),
    );

    return plain.map((bytes) => new TextDecoder().decode(bytes)).join();
}

async function opened() {
    const index = new MessageIndex();
    const slices = new IndexSlices(index, key);
    await slices.open();
    await slices.write();

    return { index, slices };
}

test.each<IndexChange>([
    { kind: "deleted", roomId: room, eventId: "$secret" },
    { kind: "deleted", roomId: room, eventId: "$edit" },
    { kind: "edited", roomId: room, eventId: "$secret", editId: "$later", sender, at: 30 },
    { kind: "expired", roomId: room, before: 11 },
    { kind: "missed", roomId: room },
])("no text is left after %j, and other rooms keep theirs", async (change) => {
    const first = await opened();
    first.index.add(doc("$secret", "kowalczyk", { edit: 20, editId: "$edit" }));
    for (let count = 0; count < 1_000; count++) first.index.add(doc(`$${count}`, "living", { room: "!other" }));
    await first.slices.write();
    expect(await storedText()).toContain("kowalczyk");

    const second = await opened();
    second.index.apply([change]);
    await second.slices.write();

    expect(await storedText()).not.toContain("kowalczyk");
    expect((await opened()).index.size).toBe(1_000);
});

test("an edit asks for the present form until that is added, and a forged or repeated one does not", async () => {
    const { index, slices } = await opened();
    const edit = { kind: "edited", roomId: room, eventId: "$a", editId: "$e", sender, at: 20 } as const;
    index.add(doc("$a", "25000"));

    index.apply([{ ...edit, sender: "@eve:x" }]);
    expect(index.outdated()).toEqual([]);

    index.apply([edit]);
    index.add(doc("$a", "25000"));
    await slices.write();
    expect((await opened()).index.outdated()).toEqual([{ room, id: "$a" }]);

    index.add(doc("$a", "2500", { edit: 20, editId: "$e" }));
    index.apply([edit]);
    expect([index.outdated(), index.get("$a")?.text]).toEqual([[], "2500"]);
});

test("messages without their key are counted until it arrives", () => {
    const index = new MessageIndex();

    index.add(doc("$a", "", { lacks: "key" }));
    expect([index.size, index.lockedByRoom()]).toEqual([0, { [room]: 1 }]);

    index.add(doc("$a", "words"));
    index.add(doc("$a", "", { lacks: "key" }));
    expect([index.size, index.lockedByRoom()]).toEqual([1, {}]);
});

test("the slices of version 1.2 open, and lose the texts that later ones have replaced or removed", async () => {
    const progress = { from: null, oldest: 1, newest: 30, complete: true };
    for (const slice of [
        { docs: [doc("$a", "25000"), doc("$b", "kowalczyk"), doc("$c", "living")], gone: [], rooms: {} },
        { docs: [doc("$a", "2400", { at: 20, edit: 20 })], gone: ["$b"], rooms: { [room]: progress } },
    ]) {
        const iv = crypto.getRandomValues(new Uint8Array(12));
        const bytes = await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, Buffer.from(JSON.stringify(slice)));
        await (await database()).add("slices", { iv, bytes });
    }

    await opened();

    expect(await storedText()).not.toMatch(/25000|kowalczyk/);
    const { index, slices } = await opened();
    expect(["$a", "$b", "$c"].map((id) => index.get(id)?.text)).toEqual(["2400", undefined, "living"]);
    expect(slices.rooms.get(room)).toEqual(progress);
});

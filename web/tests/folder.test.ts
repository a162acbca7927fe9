/** The copy of the emergency folder, what a device reports about it, and its phone numbers. */
import { expect, test, vi } from "vitest";
import type { Schemas } from "../src/client/alerts/api.ts";
import { FolderStore } from "../src/client/folder/folderStore.ts";
import { FolderUpdater } from "../src/client/folder/folderUpdater.ts";
import type { CodeState } from "../src/client/folder/storedCode.ts";
import { phoneUrl } from "../src/model/organisation.ts";
import { splitAtNumbers } from "../src/model/phoneNumbers.ts";
import { MemoryStorage } from "./memoryStorage.ts";

const SIZE_BYTES = 8;
const dead = () => Promise.reject(new TypeError("no node answers"));

vi.useFakeTimers();

/** Each letter of the version is an item with a file. */
function folderOf(version: string): Schemas["Folder"] {
    const items = [...version].map((id) => ({
        id,
        item: { kind: "plan" as const, title: id, text: "", file: { url: id, name: id }, audience: [] },
        published_at: 1,
        size_bytes: SIZE_BYTES,
        file_missing: false,
    }));
    return { version, items, copy: null, can_publish: false };
}

function device() {
    const storage = new MemoryStorage();
    const source = {
        folder: vi.fn(async () => folderOf("ab")),
        download: vi.fn(async (_url: string) => new ArrayBuffer(SIZE_BYTES)),
    };
    const folder = new FolderStore(source, storage);

    const storePeople = vi.fn(async () => {});
    const steps = {
        storeData: [storePeople],
        checkCode: vi.fn(async (): Promise<CodeState> => "stored"),
        report: vi.fn(),
    };
    const updater = new FolderUpdater(folder, steps, new AbortController().signal);
    return { storage, folder, updater, storePeople, source, ...steps };
}

/** The version that opens with all its files after a restart without a server. */
async function offlineVersion(storage: MemoryStorage): Promise<string | undefined> {
    const folder = new FolderStore({ folder: dead, download: dead }, storage);
    await folder.restored;

    const { stored } = folder.getSnapshot();
    for (const { id } of stored?.items ?? []) await folder.file(id);
    return stored?.version;
}

test("an update downloads only new files, and deletes withdrawn ones", async () => {
    const { folder, storage, source } = device();
    await folder.store(folderOf("ab"));
    await folder.store(folderOf("bc"));

    expect(source.download.mock.calls.flat()).toEqual(["a", "b", "c"]);
    expect(await offlineVersion(storage)).toBe("bc");
    expect(await storage.names()).toHaveLength(3);
});

test.each([0, 1, 2])("an update that ends after %i writes leaves the old copy", async (writes) => {
    const { folder, storage } = device();
    await folder.store(folderOf("ab"));

    storage.writesLeft = writes;
    await expect(folder.store(folderOf("cd"))).rejects.toThrow();
    expect(await offlineVersion(storage)).toBe("ab");

    storage.writesLeft = Infinity;
    await folder.store(folderOf("cd"));
    expect(await offlineVersion(storage)).toBe("cd");
});

test("a device that has lost a file says so, and fetches it again", async () => {
    const { updater, storage, source, report } = device();
    await updater.update();

    await storage.remove("folder file a");
    source.download.mockImplementationOnce(dead);
    await updater.update();
    await updater.update();
    expect(report.mock.calls.map(([{ version }]) => version)).toEqual(["ab", null, "ab"]);
});

test.each<[string, (parts: ReturnType<typeof device>) => unknown, string | null]>([
    ["a file is cut short", ({ source }) => source.download.mockResolvedValue(new ArrayBuffer(1)), null],
    ["the colleagues are missing", ({ storePeople }) => storePeople.mockImplementation(dead), null],
    ["the code is missing", ({ checkCode }) => checkCode.mockResolvedValue("pending"), null],
    ["the certificate is missing", ({ checkCode }) => checkCode.mockResolvedValue("certificate"), "certificate"],
    ["the device is full", ({ storage }) => (storage.writesLeft = 1), "storage"],
])("no version is reported if %s", async (_name, spoil, problem) => {
    const parts = device();
    spoil(parts);
    await parts.updater.update();

    expect(parts.report.mock.calls).toEqual([[{ version: null, problem }]]);
    expect(parts.folder.getSnapshot().stored?.items).toHaveLength(2);
});

test("a device finds a new version by itself", async () => {
    const { updater, source, storage } = device();
    await updater.update();

    source.folder.mockResolvedValue(folderOf("c"));
    await vi.advanceTimersByTimeAsync(20 * 60_000);
    expect(await offlineVersion(storage)).toBe("c");
});

test.each([
    ["Fire brigade 118", ["118"]],
    ["Ward 4 4455", ["4455"]],
    ["Room 412: 4455", ["4455"]],
    ["Room 412\t4455", ["4455"]],
    ["Desk: 4455 / 4456", ["4455", "4456"]],
    ["Desk: 4455/4456", ["4455", "4456"]],
    ["Porter: 44 55", ["4455"]],
    ["Luxembourg: 621 123 456", ["621123456"]],
    ["Desk: 555-0100", ["5550100"]],
    ["Grid: +41 (0)33 555 01 00 (24 h)", ["+41335550100"]],
    ["Grid: 033 555 01 00 24h", ["0335550100"]],
    ["Pharmacy 08:00-17:00 033 555 01 00", ["0335550100"]],
    ["Leitstelle: 030 / 123 456-78", ["03012345678"]],
    ["Garde : 01.23.45.67.89, dès le 01.02.2027", ["0123456789"]],
    ["Office (212) 555-0100", ["2125550100"]],
    ["Lift: 0800 123 456 24/7", ["0800123456"]],
    ["Reception: 031 300 88 40/41", ["0313008840"]],
    ["Reception: 031/300 88 40", ["0313008840"]],
    ["Munich: +49 89/123456", ["+4989123456"]],
    ["Munich: 089 / 123 456 – 78", ["08912345678"]],
    ["Bern: 0041 (0)31 300 88 40", ["0041313008840"]],
    ["Ward B: 4460-4462", ["4460"]],
    ["Rea: *99", ["*99"]],
    ["Pager *81234", ["*81234"]],
])("the numbers of %j", (line, numbers) => {
    const parts = splitAtNumbers(line);

    expect(parts.flatMap(({ number }) => number ?? [])).toEqual(numbers);
    expect(parts.map(({ text }) => text).join("")).toBe(line);
});

test("the zero in brackets is only dialled without a country code", () => {
    expect(["+41 (0)31 300 88 00", "(0)31 300 88 00"].map(phoneUrl)).toEqual(["tel:+41313008800", "tel:0313008800"]);
});

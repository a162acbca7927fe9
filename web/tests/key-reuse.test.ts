import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyReuse } from "../src/client/sdk/keyReuse.ts";
import type { StoredValue } from "../src/client/storedValue.ts";

const DAY_MS = 86_400_000;
const ROOM = "!all:example.org";
const everybody = { userIds: ["@anna", "@beat"], historyVisibility: "shared" };

beforeEach(() => void vi.useFakeTimers({ now: 100 * DAY_MS }));
afterEach(() => void vi.useRealTimers());

/** Each call of the result is a new page on the same device. */
function device() {
    const createdAt = Date.now();
    const written: unknown[] = [];
    const stored = {
        read: async () => structuredClone(written.at(-1)),
        write: async (value: unknown) => void written.push(value),
    };

    return () => new KeyReuse(stored as StoredValue<Record<string, number>>, () => createdAt);
}

async function isShared(reuse: KeyReuse, audience = everybody, meanwhile = async (): Promise<void> => {}) {
    const share = vi.fn(meanwhile);
    await reuse.shareIfChanged(ROOM, audience, share).catch(() => {});
    return share.mock.calls.length > 0;
}

test.each<[string, (reuse: KeyReuse) => unknown]>([
    ["a member's devices change", (reuse) => reuse.noteChange(["@beat"])],
    ["the key is discarded", (reuse) => reuse.replace(ROOM, async () => {})],
    ["time passes", () => vi.advanceTimersByTime(3_600_000)],
    ["the clock is set back", () => vi.setSystemTime(Date.now() - 1)],
])("the devices are read again only when %s", async (_name, change) => {
    const reuse = device()();
    expect(await isShared(reuse)).toBe(true);
    reuse.noteChange(["@stranger"]);
    expect(await isShared(reuse)).toBe(false);

    await change(reuse);
    expect(await isShared(reuse)).toBe(true);
});

test("other members, or another history visibility, are another audience", async () => {
    const reuse = device()();
    await isShared(reuse);

    expect(await isShared(reuse, { ...everybody, userIds: ["@anna"] })).toBe(true);
    expect(await isShared(reuse, { userIds: ["@anna"], historyVisibility: "joined" })).toBe(true);
});

test.each<[string, (reuse: KeyReuse) => Promise<void>]>([
    ["fails", () => Promise.reject(new Error("offline"))],
    ["meets a change of devices", async (reuse) => reuse.noteChange(["@anna"])],
    ["meets a member's leaving", (reuse) => reuse.replace(ROOM, async () => {})],
])("sharing that %s is repeated", async (_name, meanwhile) => {
    const reuse = device()();
    await isShared(reuse, everybody, () => meanwhile(reuse));

    expect(await isShared(reuse)).toBe(true);
});

test("the sharing says whether somebody has left in its course", async () => {
    const reuse = device()();
    const leave = () => reuse.replace(ROOM, async () => {});

    expect(await reuse.shareIfChanged(ROOM, everybody, leave)).toBe(false);
    expect(await reuse.shareIfChanged(ROOM, everybody, async () => {})).toBe(true);
    expect(await reuse.shareIfChanged(ROOM, everybody, leave)).toBe(true);
});

test("a key is replaced before it could expire, also on a later page", async () => {
    const open = device();
    vi.advanceTimersByTime(6 * DAY_MS);
    expect(await open().isWornOut(ROOM, {})).toBe(false);
    expect(await open().isWornOut(ROOM, { rotation_period_ms: DAY_MS })).toBe(true);

    vi.advanceTimersByTime(DAY_MS - 60_000);
    expect(await open().isWornOut(ROOM, {})).toBe(true);

    await open().replace(ROOM, async () => {});
    vi.advanceTimersByTime(DAY_MS);
    expect(await open().isWornOut(ROOM, {})).toBe(false);
});

test("a key is replaced after its last message", async () => {
    const reuse = device()();
    const message = (...index: number[]) => btoa(String.fromCharCode(3, 8, ...index, 18, 1, 2, 3, 4, 5, 6, 7));

    reuse.noteMessage(ROOM, message(98));
    expect(await reuse.isWornOut(ROOM, {})).toBe(false);
    reuse.noteMessage(ROOM, message(99));
    expect(await reuse.isWornOut(ROOM, {})).toBe(true);

    reuse.noteMessage(ROOM, message(0xab, 2));
    expect(await reuse.isWornOut(ROOM, { rotation_period_msgs: 301 })).toBe(false);
    expect(await reuse.isWornOut(ROOM, { rotation_period_msgs: 300 })).toBe(true);
});

import { ClientEvent, createClient, MatrixEvent, Room, RoomEvent, type IPushRule } from "matrix-js-sdk";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
    mutedUntil,
    muteFor,
    notificationLevel,
    setNotificationLevel,
    unmute,
} from "../src/client/notifications/notificationLevel.ts";
import { TimedMutes } from "../src/client/notifications/timedMutes.ts";

const ROOM = "!ward:x";
const HOUR_MS = 3_600_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A client whose changes come back at once. `shown` has the level at each event that the room list follows. */
function account() {
    const client = createClient({ baseUrl: "http://127.0.0.1", userId: "@anna:x" });
    const room = new Room(ROOM, client, "@anna:x");
    const rules: Record<string, IPushRule[]> = { override: [], room: [] };
    client.store.storeRoom(room);
    client.store.storeAccountDataEvents([new MatrixEvent({ type: "m.push_rules", content: {} })]);
    client.reEmitter.reEmit(room, [RoomEvent.AccountData]);
    client.pushRules = { global: rules };

    client.setRoomAccountData = async (_room, type, content) => {
        room.addAccountData([new MatrixEvent({ type, content })]);
        return {};
    };
    client.addPushRule = async (_scope, kind, id, rule) => {
        rules[kind] = [{ ...rule, rule_id: id, enabled: true, default: false }];
        return {};
    };
    client.deletePushRule = async (_scope, kind) => {
        rules[kind] = [];
        return {};
    };

    const shown: string[] = [];
    client.on(ClientEvent.AccountData, () => void shown.push(notificationLevel(client, ROOM)));
    new TimedMutes(client).start();
    return { client, rules, shown };
}

test("a mute ends on time with the earlier level, and leaves the push rules alone", async () => {
    const { client, rules, shown } = account();
    await setNotificationLevel(client, ROOM, "mentions");
    const before = structuredClone(rules);

    await muteFor(client, ROOM, HOUR_MS);
    expect(mutedUntil(client, ROOM)).toBe(Date.now() + HOUR_MS);
    expect(rules).toEqual(before);

    vi.advanceTimersByTime(HOUR_MS - 1);
    expect(shown).toEqual(["none"]);
    vi.advanceTimersByTime(1);
    expect(shown).toEqual(["none", "mentions"]);
    expect(vi.getTimerCount()).toBe(0);
});

test("a mute that ended while the device slept is noticed soon", async () => {
    const { client, shown } = account();
    await muteFor(client, ROOM, 8 * HOUR_MS);

    vi.setSystemTime(Date.now() + 9 * HOUR_MS);
    expect(notificationLevel(client, ROOM)).toBe("usual");
    vi.advanceTimersByTime(60_000);
    expect(shown).toEqual(["none", "usual"]);
});

test("each choice replaces the mute before it", async () => {
    const { client } = account();
    const levelLater = (): string => {
        vi.advanceTimersByTime(2 * HOUR_MS);
        return notificationLevel(client, ROOM);
    };
    await setNotificationLevel(client, ROOM, "all");

    await muteFor(client, ROOM, HOUR_MS);
    await setNotificationLevel(client, ROOM, "none");
    expect([mutedUntil(client, ROOM), levelLater()]).toEqual([null, "none"]);

    await muteFor(client, ROOM, HOUR_MS);
    expect(levelLater()).toBe("all");

    for (const end of [() => unmute(client, ROOM), () => setNotificationLevel(client, ROOM, "all")]) {
        await muteFor(client, ROOM, HOUR_MS);
        await end();
        expect(notificationLevel(client, ROOM)).toBe("all");
    }
});

test.each(["tomorrow", null, -1, 9e12 + 0.5])("the invalid end %s mutes nothing", async (until) => {
    const { client } = account();
    await client.setRoomAccountData(ROOM, "io.alphorn.mute" as never, { until } as never);
    expect(notificationLevel(client, ROOM)).toBe("usual");
});

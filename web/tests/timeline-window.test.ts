/** The loaded part of a room's history. */
import type { MatrixClient, MatrixEvent } from "matrix-js-sdk";
import { expect, test, vi } from "vitest";
import { EVENTS_MAX, RoomWindow } from "../src/client/timeline/timelineWindow.ts";

interface Raw {
    event_id: string;
}

const COUNT = 5000;
const LIVE = 20;

/** A server with many events. Tokens are positions between them, and the newest events are live. */
function runtime(isHidden = (_index: number) => false) {
    const event = (index: number): MatrixEvent =>
        ({ index, getId: () => `$${index}`, status: null, getType: () => "m.room.message" }) as unknown as MatrixEvent;
    const live = Array.from({ length: LIVE }, (_none, index) => event(COUNT - LIVE + index));
    let back: string | null = `t${COUNT - LIVE}`;
    const timeline = {
        getEvents: () => live,
        getPaginationToken: () => back,
        setPaginationToken: (token: string) => (back = token),
    };
    const room = {
        getLiveTimeline: () => timeline,
        findEventById: () => undefined,
        currentState: { setUnknownStateEvents: () => undefined },
    };
    const asked: string[] = [];
    const client = {
        getRoom: () => room,
        getEventMapper: () => (raw: Raw) => event(Number(raw.event_id.slice(1))),
        createMessagesRequest: async (_room: string, from: string, limit: number, dir: string) => {
            asked.push(`${dir}${from}`);
            const at = Number(from.slice(1));
            const indexes =
                dir === "b"
                    ? Array.from({ length: Math.min(limit, at) }, (_n, index) => at - 1 - index)
                    : Array.from({ length: Math.min(limit, COUNT - at) }, (_n, index) => at + index);
            const end = dir === "b" ? at - indexes.length : at + indexes.length;
            return {
                chunk: indexes.filter((index) => !isHidden(index)).map((index) => ({ event_id: `$${index}` })),
                state: [],
                end: (dir === "b" && end === 0) || (dir === "f" && end === COUNT) ? undefined : `t${end}`,
            };
        },
    };
    return { window: new RoomWindow(client as unknown as MatrixClient, "!r:x"), live, asked, client, room };
}

const indexes = (window: RoomWindow): number[] =>
    window.events().map((event) => (event as unknown as { index: number }).index);

function unbroken(numbers: readonly number[]): boolean {
    return numbers.every((number, at) => at === 0 || number === numbers[at - 1]! + 1);
}

test("history continues after a page without events", async () => {
    const { window } = runtime((index) => index >= COUNT - 300);
    for (let page = 0; page < 3 && window.hasOlder; page++) await window.loadOlder();
    expect(indexes(window)).toContain(COUNT - 301);
});

test("scrolling to the beginning and back shows no gaps, and the number of events is limited", async () => {
    const { window } = runtime();
    let most = 0;
    while (window.hasOlder) {
        await window.loadOlder();
        window.trim("newer");
        most = Math.max(most, indexes(window).length);
        expect(unbroken(indexes(window))).toBe(true);
    }
    expect(indexes(window)[0]).toBe(0);
    expect(window.hasNewer).toBe(true);
    while (window.hasNewer) {
        await window.loadNewer();
        window.trim("older");
        most = Math.max(most, indexes(window).length);
        expect(unbroken(indexes(window))).toBe(true);
    }
    expect(indexes(window).at(-1)).toBe(COUNT - 1);
    expect(window.hasOlder).toBe(true);
    expect(most).toBeLessThanOrEqual(EVENTS_MAX + LIVE + 100);
});

test("jumping to the end", async () => {
    const { window } = runtime();
    for (let page = 0; page < 30; page++) {
        await window.loadOlder();
        window.trim("newer");
    }
    expect(window.hasNewer).toBe(true);
    window.jumpToEnd();
    expect(indexes(window)).toEqual(Array.from({ length: LIVE }, (_none, index) => COUNT - LIVE + index));
});

test("new live events are appended while the end is loaded", async () => {
    const { window, live } = runtime();
    await window.loadOlder();
    live.push({ index: COUNT, getId: () => `$${COUNT}` } as unknown as MatrixEvent);
    expect(indexes(window).at(-1)).toBe(COUNT);
    for (let page = 0; page < 20; page++) {
        await window.loadOlder();
        window.trim("newer");
    }
    expect(indexes(window)).not.toContain(COUNT);
});

test("after a gap in the live events, previous ones remain and lead to newer ones", async () => {
    const { window, live } = runtime();
    const before = live.splice(0);
    live.push({
        index: COUNT + 500,
        getId: () => `$${COUNT + 500}`,
        status: null,
        getType: () => "m.room.message",
    } as unknown as MatrixEvent);
    window.onLiveReset(before, `t${COUNT - LIVE}`, `t${COUNT}`, true);
    expect(indexes(window).at(-1)).toBe(COUNT - 1);
    expect(window.hasNewer).toBe(true);
    window.jumpToEnd();
    expect(indexes(window)).toEqual([COUNT + 500]);
});

test.each([
    [20, false],
    [3_000, true],
])("after a page of joins, a room of %d skips the others: %s", async (members, skips) => {
    const { window, client, room } = runtime();
    Object.assign(room, { getJoinedMemberCount: () => members });
    const chunk = Array.from({ length: 100 }, (_, n) => ({ event_id: `$${n}`, type: "m.room.member" }));
    const pages = vi.spyOn(client, "createMessagesRequest").mockResolvedValueOnce({ chunk, state: [], end: "t100" });

    await window.loadOlder();
    await window.loadOlder();

    expect(JSON.stringify(pages.mock.lastCall).includes('"not_types":["m.room.member"]')).toBe(skips);
});

test("a stored timeline without a token does not become the beginning of the room after a gap", async () => {
    const { window, live, client } = runtime();
    const authedRequest = vi.fn().mockRejectedValueOnce(new TypeError("no node answers"));
    Object.assign(client, { http: { authedRequest } });
    window.onLiveReset(live, null, `t${COUNT}`, true);

    await window.loadOlder().catch(() => {});
    expect(window.hasOlder).toBe(true);

    authedRequest.mockResolvedValue({ start: `t${COUNT - LIVE}` });
    await window.loadOlder();
    expect(indexes(window).length).toBeGreaterThan(LIVE);
    expect(unbroken(indexes(window))).toBe(true);
});

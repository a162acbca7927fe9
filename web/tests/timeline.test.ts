import { expect, test, vi } from "vitest";
import { throttle } from "../src/model/store.ts";
import { timelineRows, reuseIfEqual, type MessageItem, type TimelineItem } from "../src/model/timeline.ts";

const MINUTE = 60_000;
const START = new Date(2026, 10, 12, 9, 0).getTime();

function message(id: string, sender: string, at: number, change: Partial<MessageItem> = {}): MessageItem {
    return {
        kind: "message",
        key: id,
        eventId: id,
        txnId: null,
        sender: { id: sender, name: sender, avatar: null },
        own: sender === "me",
        at,
        content: { type: "text", body: id, html: null, style: "text" },
        edited: false,
        encrypted: true,
        replyTo: null,
        threadRoot: null,
        thread: null,
        reactions: [],
        mentions: [],
        mentionsMe: false,
        priority: null,
        state: "sent",
        readCount: 0,
        refusal: null,
        progress: null,
        ...change,
    };
}
const kinds = (items: TimelineItem[], read: string | null = null): string[] =>
    timelineRows(items, read).map((row) => (row.row === "message" ? `${row.key}${row.first ? "+" : ""}` : row.row));

test("messages of one sender within five minutes are grouped", () => {
    expect(
        kinds([
            message("a", "x", START),
            message("b", "x", START + MINUTE),
            message("c", "y", START + 2 * MINUTE),
            message("d", "y", START + 20 * MINUTE),
        ]),
    ).toEqual(["day", "a+", "b", "c+", "d+"]);
});

test("each day has a date line", () => {
    expect(kinds([message("a", "x", START), message("b", "x", START + 24 * 60 * MINUTE)])).toEqual([
        "day",
        "a+",
        "day",
        "b+",
    ]);
});

test('the "new" line is before the first unread message of another user', () => {
    const items = [message("a", "x", START), message("b", "me", START + MINUTE), message("c", "x", START + 2 * MINUTE)];
    expect(kinds(items, "c")).toEqual(["day", "a+", "b+", "new", "c+"]);
    expect(kinds(items, null)).toEqual(["day", "a+", "b+", "c+"]);
});

test("unsent messages are below their own line", () => {
    const items = [
        message("a", "me", START),
        message("b", "me", START + MINUTE, { state: "waiting" }),
        message("c", "me", START + MINUTE, { state: "waiting" }),
    ];
    expect(kinds(items)).toEqual(["day", "a+", "only-here", "b+", "c"]);
});

const stateEvent = (id: string, kind: "joined" | "left"): TimelineItem => ({
    kind: "state-event",
    key: id,
    eventId: id,
    sender: { id: "x", name: "x", avatar: null },
    own: false,
    at: START,
    change: { kind },
});

test("direct chats only show state events that matter", () => {
    const items = [stateEvent("s", "joined"), message("a", "x", START), stateEvent("t", "left")];
    const rows = (direct: boolean): string[] => timelineRows(items, "a", direct).map((row) => row.row);
    expect(rows(false)).toEqual(["day", "state-events", "new", "message", "state-events"]);
    expect(rows(true)).toEqual(["day", "new", "message", "state-events"]);
});

test("several messages that cannot be decrypted are one row", () => {
    const locked = (id: string): MessageItem =>
        message(id, "x", START, { content: { type: "locked", reason: "missing-key" } });
    const rows = timelineRows([locked("a"), locked("b"), locked("c"), message("d", "x", START), locked("e")], null);
    expect(rows.map((row) => (row.row === "locked" ? row.items.length : row.row))).toEqual([
        "day",
        3,
        "message",
        "message",
    ]);
});

test("a reply has a bubble of its own", () => {
    const items = [
        message("a", "x", START),
        message("b", "x", START, { replyTo: "$bed-12" }),
        message("c", "x", START),
    ];
    expect(kinds(items)).toEqual(["day", "a+", "b+", "c+"]);
});

test("messages that wait for different people are not one row", () => {
    const content = { type: "locked", reason: "missing-key" } as const;
    const rows = timelineRows([message("a", "x", START, { content }), message("b", "y", START, { content })], null);
    expect(rows.map((row) => row.row)).toEqual(["day", "message", "message"]);
});

test("equal items remain the same object", () => {
    const before = message("a", "x", START);
    expect(reuseIfEqual(message("a", "x", START), before)).toBe(before);
    const named = message("a", "x", START, { sender: { id: "x", name: "Anna", avatar: null } });
    expect(reuseIfEqual(named, before)).toBe(named);
    expect(reuseIfEqual(named, undefined)).toBe(named);
});

test("a stream of changes is throttled; the first and the last one are always shown", () => {
    vi.useFakeTimers();
    try {
        let shown = 0;
        const change = throttle(() => (shown += 1), 40);
        for (let turn = 0; turn < 100; turn++) {
            change();
            vi.advanceTimersByTime(1);
            if (turn === 1) expect(shown).toBe(1);
        }
        expect(shown).toBe(3);
        vi.advanceTimersByTime(40);
        expect(shown).toBe(4);
        vi.advanceTimersByTime(400);
        expect(shown).toBe(4);
        change();
        vi.advanceTimersByTime(0);
        expect(shown).toBe(5);
    } finally {
        vi.useRealTimers();
    }
});

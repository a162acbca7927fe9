import { describe, expect, test } from "vitest";
import { entriesSeen, EVERYWHERE, MAIN, tally, type Entry, type Situation } from "../src/model/history/unread.ts";
import { formatCount, nextUnreadRoom, type RoomSummary } from "../src/model/roomSummary.ts";

/** "a" is a message, "a/r" a reply in thread r. A prefix makes it: "@" a mention, ">" own, "?" undecrypted, "+" without a row,
 * "!" seen. "e~a" edits a, and "e=a" adds a mention to it. */
function entries(text: string): Entry[] {
    return text.split(" ").map((word, at) => {
        const [, prefix = "", id = "", scope = MAIN, edited, corrects = null] =
            /^(\W*)(\w+)(?:\/(\w+))?(?:=(\w+))?(?:~(\w+))?$/.exec(word)!;
        const kind = ({ ">": "own", "?": "undecrypted", "+": "other" } as const)[prefix] ?? "message";
        const mention = edited ?? (prefix === "@" ? id : null);

        return {
            id,
            at,
            scope,
            kind,
            mention,
            corrects,
            isSeen: prefix === "!",
            precedesMembership: id === "join",
            canCarryMark: true,
        };
    });
}

/** Marks are written like entries, with "*" for everywhere. "…" is a gap. */
function count(text: string, marks: string, more: Partial<Situation<Entry>> = {}) {
    const parts = text.split(/ ?… /);
    const result = tally({
        stretches: parts
            .map((part, index) => ({ events: part ? entries(part) : [], before: index > 0 ? "t" : null, after: null }))
            .filter(({ events }) => events.length > 0),
        marks: (marks ? marks.split(" ") : []).map((mark) => {
            const [eventId = "", scope = MAIN] = mark.replace("*", "").split("/");

            return { eventId, scope: mark.startsWith("*") ? EVERYWHERE : scope };
        }),
        server: { scopes: new Map(), mentions: 0 },
        isMuted: false,
        isBudgetSpent: false,
        ...more,
    });

    return { ...result, ids: result.unread.map(({ id }) => id).join(" "), open: [...result.open] };
}

const server = (scopes: Record<string, number>) => ({
    server: { scopes: new Map(Object.entries(scopes)), mentions: 0 },
});

describe("what is unread", () => {
    test.each([
        ["a b c", "a", "b c"],
        ["a b c", "c a", ""],
        ["a +join b", "", "b"],
        ["a b >scheduled", "a", "b"],
        ["a +reaction ?b", "a", "b"],
        ["r a/r b c/r", "b", "a c"],
        ["r a/r b c/r", "r c/r", "b"],
        ["r a/r b c/r", "*b", "c"],
        ["a +edit=a", "a", "edit"],
    ])("%s, read up to %s: %s", (text, marks, unread) => {
        expect(count(text, marks)).toMatchObject({ ids: unread, open: [], needsOlder: false });
    });

    test.each([
        ["a b +fix~a", "b", "fix"],
        ["a +fix~a b", "a", "fix b"],
        ["a +fix~a b", "b", ""],
        ["a b +fix~b", "a", "b"],
        ["a !b +fix~b", "a", "b fix"],
        ["a +fix~unloaded", "a", "fix"],
        ["r x/r +fix/r~x", "r x/r", "fix"],
    ])("an edit is news if its message was read: %s, read up to %s: %s", (text, marks, unread) => {
        expect(count(text, marks).ids).toBe(unread);
    });
});

describe("with a gap", () => {
    test("the count is a lower bound until the mark is found, and at least the server's", () => {
        const found = count("… y z", "a", server({ main: 30 }));

        expect(found).toMatchObject({ open: [MAIN], needsOlder: true, floor: null });
        expect(found.counts.get(MAIN)).toBe(30);
    });

    test("a count of zero on the server proves nothing", () => {
        expect(count("… y z", "a").needsOlder).toBe(true);
    });

    test("mentions before the gap remain until it is filled", () => {
        expect(count("a @b … y z", "a").ids).toBe("b y z");
        expect(count("a @b … y z", "y").ids).toBe("z");
    });

    test("a room that was read needs no older events", () => {
        expect(count("… y z", "z").needsOlder).toBe(false);
        expect(count("… y z", "*y z", { isMuted: true }).needsOlder).toBe(false);
    });

    test("replies before the mark are looked for if the server counts some, or could not count them", () => {
        expect(count("… y z", "z", server({ r: 1 }))).toMatchObject({ open: ["r"], needsOlder: true });
        expect(count("… x/r y z", "z", server({ r: 1 }))).toMatchObject({ ids: "x", open: [], needsOlder: false });
        expect(count("… y z", "z", { isMuted: true })).toMatchObject({ open: [], needsOlder: true, floor: null });
        expect(count("… y z", "*a z")).toMatchObject({ open: [], needsOlder: true, floor: null });
    });
});

test.each([
    ["a b c", "b", "b"],
    ["r a/r b", "b", "r"],
    ["r a/r b +c", "b a/r", "b"],
    ["a b", "*b", undefined],
])("in %s, read up to %s, the floor moves to %s", (text, marks, floor) => {
    expect(count(text, marks).floor?.id).toBe(floor);
});

test.each([
    ["a b c", -1, "b", "a b"],
    ["a b c", 1, "a", ""],
    ["a x/r b +reaction c", -1, "b", "a b reaction"],
    ["a ?b c", -1, "a c", "a"],
    ["a b +edit", 1, "a", ""],
    ["a b +edit=a", 0, "b", "b"],
    ["a b +edit", 1, "b", "edit"],
    ["a b +fix~a c", 0, "c", "b"],
    ["a b +fix~b c", 0, "c", "b fix c"],
    ["a !b +fix~b c", 0, "c", "b"],
])("in %s, read up to index %d, seeing %s reads: %s", (text, read, seen, covered) => {
    const found = entriesSeen(entries(text), MAIN, read, new Set(seen.split(" ")));

    expect(found.map(({ id }) => id).join(" ")).toBe(covered);
});

test("a count that is not exact says so", () => {
    expect([formatCount(120), formatCount(1200), formatCount(12, true), formatCount(980, true)]).toEqual([
        "120",
        "999+",
        "12+",
        "99+",
    ]);
});

test("the next unread chat is one with a mention, and never a muted one without", () => {
    const room = (id: string, more: object) => ({ id, unread: 1, mentions: 0, ...more }) as RoomSummary;
    const rooms = [room("muted", { muted: true }), room("plain", {}), room("named", { mentions: 1 })];

    expect(["plain", "named"].map((id) => nextUnreadRoom(rooms, id)?.id)).toEqual(["named", "plain"]);
});

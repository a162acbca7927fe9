import { expect, test } from "vitest";
import { matchScore, rankRooms } from "../src/model/quickSwitcher.ts";
import { filterRooms, sectionsOf, type RoomSummary } from "../src/model/roomSummary.ts";

const room = (id: string, name: string, more: Partial<RoomSummary> = {}): RoomSummary => ({
    id,
    name,
    kind: "room",
    person: null,
    avatar: null,
    membership: "join",
    inviter: null,
    encrypted: true,
    members: 2,
    unread: 0,
    mentions: 0,
    markedUnread: false,
    knocks: 0,
    muted: false,
    favourite: false,
    lowPriority: false,
    priority: null,
    lastAt: 0,
    preview: null,
    typing: [],
    isSpace: false,
    ...more,
});

test("some letters find a name", () => {
    expect(matchScore("Zürich Nord", "zur")).toBeGreaterThan(0);
    expect(matchScore("Bed coordination", "bc")).toBeGreaterThan(0);
    expect(matchScore("Bed coordination", "coord bed")).toBeGreaterThan(0);
    expect(matchScore("Bed coordination", "x")).toBe(0);
    expect(matchScore("Ward 4B", "ward 4b")).toBeGreaterThan(matchScore("Ward 4B Cardiology", "ward 4b"));
});

test("better matches come first, then recent ones", () => {
    const found = rankRooms(
        [
            room("1", "IT on call", { lastAt: 1 }),
            room("2", "Digital", { lastAt: 9 }),
            room("3", "IT", { lastAt: 0 }),
            room("4", "IT space", { isSpace: true }),
        ],
        "it",
        5,
    );
    expect(found.map(({ id }) => id)).toEqual(["3", "1", "2"]);
});

test("headings only appear if there are several sections", () => {
    const plain = [room("1", "a"), room("2", "b")];
    expect(sectionsOf(plain)).toHaveLength(2);
    const rows = sectionsOf([
        room("1", "a", { favourite: true }),
        room("2", "b"),
        room("3", "c", { lowPriority: true }),
    ]);
    expect(rows.map((row) => (row.row === "room" ? row.room.id : row.section))).toEqual([
        "favourites",
        "1",
        "recent",
        "2",
        "low",
        "3",
    ]);
});

test("a replaced room disappears for members of the new one", () => {
    const old = room("1", "old", { successor: "2" });
    expect(filterRooms([old], "all", "")).toHaveLength(1);
    expect(filterRooms([old, room("2", "new")], "all", "").map(({ id }) => id)).toEqual(["2"]);
});

test("a space shows its rooms and all invitations", () => {
    const rooms = [room("1", "a"), room("2", "b"), room("3", "c", { membership: "invite" })];
    expect(filterRooms(rooms, "all", "", new Set(["2"])).map(({ id }) => id)).toEqual(["2", "3"]);
});

test("umlauts are found in both spellings", () => {
    for (const typed of ["mueller", "muller", "müller"]) expect(matchScore("Anna Müller", typed)).toBeGreaterThan(0);
});

test("an invitation above the favourites repeats no heading", () => {
    const rooms = [room("1", "a", { membership: "invite" }), room("2", "b", { favourite: true }), room("3", "c")];
    const rows = sectionsOf(rooms).map((row) => (row.row === "room" ? row.room.id : row.section));
    expect(rows).toEqual(["1", "favourites", "2", "recent", "3"]);
});

import { setImmediate } from "node:timers/promises";
import { MatrixEvent, Room, RoomStateEvent, createClient } from "matrix-js-sdk";
import { expect, test, vi } from "vitest";
import { shownName } from "../src/client/people/namesakes.ts";
import { request } from "../src/client/request.ts";
import { initials } from "../src/model/names.ts";

vi.mock("../src/client/request.ts", () => ({ request: vi.fn() }));

/** The id, the name in the room, the department, and the name in the profile if it differs. */
type Member = [id: string, name: string, department?: string, profileName?: string];

const ME: Member = ["@me:lac", "Anna Meier"];
const MARIA: Member = ["@m.silva:lac", "Maria Silva", "Cardiology"];

/** The names of the members after the list of colleagues has arrived. */
async function namesOf(members: Member[], elsewhere: Member[] = []): Promise<string[]> {
    const people = [...members, ...elsewhere].map(([user_id, name, department, displayname = name]) => ({
        user_id,
        profile: { displayname, "io.alphorn.department": department },
    }));
    vi.mocked(request).mockResolvedValue({ parts: { 0: people }, known: "", complete: true });

    const sdk = createClient({ baseUrl: "http://127.0.0.1:9", userId: ME[0] });
    const room = new Room("!ward", sdk, ME[0]);
    sdk.store.storeRoom(room);
    room.updateMyMembership("join");
    room.currentState.setStateEvents(
        [ME, ...members].map(
            ([state_key, displayname]) =>
                new MatrixEvent({
                    type: "m.room.member",
                    room_id: room.roomId,
                    state_key,
                    content: { membership: "join", displayname },
                }),
        ),
    );

    const names = (): string[] => members.map(([id]) => shownName(room, id));
    const announced = new Promise((resolve) => sdk.once(RoomStateEvent.Events, resolve));
    vi.mocked(request).mockClear();
    names();
    await setImmediate();
    if (vi.mocked(request).mock.calls.length > 0) await announced;

    return names();
}

test("a unique name stays as it is, and costs no request", async () => {
    expect(await namesOf([MARIA])).toEqual(["Maria Silva"]);
    expect(request).not.toHaveBeenCalled();
});

test.each<[string, Member, string, string?]>([
    ["another department", ["@m.silva2:lac", "Maria Silva", "Ward 4B"], "Ward 4B"],
    ["no department", ["@m.silva2:lac", "Maria Silva"], "@m.silva2:lac"],
    ["the same department", ["@m.silva2:lac", "Maria Silva", "cardiology."], "@m.silva2:lac", MARIA[0]],
    [
        "a department that looks the same",
        ["@m.silva2:lac", "Maria Silva", "C\u0430rdiology"],
        "@m.silva2:lac",
        MARIA[0],
    ],
    ["an id as the department", ["@m.silva2:lac", "Maria Silva", "@m.silva:lac"], "@m.silva2:lac"],
    ["another server", ["@m.silva:evil", "Maria Silva", "Ward 4B"], "@m.silva:evil"],
    ["a username of somebody else", ["@b.keller:lac", "Maria Silva", "Ward 4B"], "@b.keller:lac"],
    ["this name only in the room", ["@m.silvan:lac", "Maria Silva", "Ward 4B", "Max Silvan"], "@m.silvan:lac"],
])("a namesake with %s", async (_, other, suffix, first = "Cardiology") => {
    expect(await namesOf([MARIA, other])).toEqual([`Maria Silva (${first})`, `Maria Silva (${suffix})`]);
});

test("usernames that are numbers leave it to the departments", async () => {
    const names = await namesOf([
        ["@u101:lac", "Maria Silva", "Cardiology"],
        ["@u102:lac", "Maria Silva", "Ward 4B"],
    ]);

    expect(names).toEqual(["Maria Silva (Cardiology)", "Maria Silva (Ward 4B)"]);
});

test("a department does not suggest a colleague who is not in the room", async () => {
    const names = await namesOf(
        [MARIA, ["@m.silva2:lac", "Maria Silva", "Ward 4B"]],
        [["@m.silva3:lac", "Maria Silva", "Ward 4B"]],
    );

    expect(names[1]).toBe("Maria Silva (@m.silva2:lac)");
});

test.each(["Maria Silva (Cardiology)", "M\u0430ria Silva\uff08Cardiology\uff09"])(
    "the chosen name %s gets its id",
    async (name) => {
        expect((await namesOf([MARIA, ["@eve:lac", name]]))[1]).toBe(`${name} (@eve:lac)`);
    },
);

test("a department is no part of the initials", () => expect(initials("Maria Silva (Ward 4B)")).toBe("MS"));

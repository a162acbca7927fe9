// @vitest-environment jsdom
/** The notices of passed keys, of which a crowd of newcomers causes many. */
import { createClient, MatrixEvent, Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { eventToItem } from "../src/client/events/eventToItem.ts";
import { latestEvents } from "../src/client/events/latestEvents.ts";
import { language } from "../src/i18n/i18n.ts";
import { type Case, HISTORY_SHARED, needsNotice } from "../src/model/keyRepair.ts";
import type { StateEventItem } from "../src/model/timeline.ts";
import { StateEvents } from "../src/views/timeline/StateEvents.tsx";
import { render } from "./render.tsx";

const eventOf = (type: string, content: Record<string, unknown>, more = {}) =>
    new MatrixEvent({ type, content, event_id: "$e", sender: "@eve:localhost", room_id: "!r:localhost", ...more });

test.each<[string, Partial<Case>, boolean]>([
    ["a recipient who signs in for the first time", {}, false],
    ["a newcomer", { message: "shared_history" }, true],
    ["a message that may be a copy", { predecessor: "none" }, true],
    ["somebody who has reset their keys", { hasFirstIdentity: false }, true],
    ["a room with a class", { hasClass: true }, true],
])("the notice in a large room: %s", (_, changes, expected) => {
    const facts = { message: "recipient", predecessor: "recipient", hasFirstIdentity: true, ...changes } as Case;

    expect(needsNotice(facts, 101)).toBe(expected);
    expect(needsNotice(facts, 100)).toBe(true);
});

test("a thousand notices do not hide the last message", () => {
    const message = eventOf("m.room.message", { body: "Teams is down" });
    const notices = Array.from({ length: 1_000 }, () => eventOf(HISTORY_SHARED, {}));

    expect(
        [
            ...latestEvents(
                [message, ...notices].map((event) => ({ event })),
                40,
            ),
        ].at(-1)?.event,
    ).toBe(message);
});

test.each([
    ["@gina:localhost", true, true],
    ["@gina:localhost", false, false],
    ["everyone. The outage is over", true, false],
    ["@everyone. The outage is over:localhost", true, false],
    ["@The\u2800outage\u2800is\u2800over:localhost", true, false],
])("a notice names only an account, in an encrypted room: %s, %s", (userId, isEncrypted, isShown) => {
    const client = createClient({ baseUrl: "http://localhost", userId: "@me:localhost" });
    const room = new Room("!r:localhost", client, "@me:localhost");
    if (isEncrypted) room.currentState.setStateEvents([eventOf("m.room.encryption", {}, { state_key: "" })]);

    expect(eventToItem(client, room, eventOf(HISTORY_SHARED, { user_id: userId })) !== null).toBe(isShown);
});

const passed = (from: string, recipients: string[]) => recipients.map((to) => ({ from, to }));
const others = (count: number) => Array.from({ length: count }, (_, index) => `other${index}`);
const BEAT_TO_GINA = { from: "beat", to: "gina" };

test.each([
    ["five recipients", passed("anna", others(5)), passed("anna", others(5))],
    ["six recipients", [...passed("beat", ["gina"]), ...passed("anna", others(5))], []],
    ["a recipient who names five others", [BEAT_TO_GINA, ...passed("gina", others(5))], [BEAT_TO_GINA]],
    ["a recipient who names the colleague", [BEAT_TO_GINA, ...passed("gina", ["beat", ...others(5)])], [BEAT_TO_GINA]],
    ["a recipient who names herself", [BEAT_TO_GINA, ...passed("gina", ["gina", ...others(5)])], [BEAT_TO_GINA]],
    ["a member who names herself and a crowd", passed("gina", ["gina", ...others(200)]), passed("gina", ["gina"])],
    ["a recipient within a real crowd", [...passed("beat", ["gina", ...others(5)]), ...passed("gina", ["x"])], []],
    [
        "a recipient who repeats a real crowd",
        [...passed("beat", ["gina", ...others(5)]), ...passed("gina", others(5))],
        [],
    ],
])("the lines that are never folded: %s", async (_, notices, expected) => {
    const person = (name: string) => ({ id: `@${name}:localhost`, name, avatar: null });
    const items = notices.map(
        ({ from, to }) =>
            ({
                key: `${from} ${to}`,
                sender: person(from),
                change: { kind: "shared", target: person(to) },
            }) as StateEventItem,
    );

    await language.use("en");
    const { page } = await render(<StateEvents items={items} />);

    const lines = [...page.querySelectorAll(".sys > span")].map((line) => line.textContent);
    expect(lines).toEqual(expected.map(({ from, to }) => expect.stringMatching(`^${from} .* on to ${to}`)));
});

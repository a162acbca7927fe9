// @vitest-environment jsdom
/** The notices of passed keys, of which a crowd of newcomers causes many. */
import { createClient, MatrixEvent, Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { eventToItem } from "../src/client/timeline/eventToItem.ts";
import { latestEvents } from "../src/client/timeline/latestEvents.ts";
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

    expect([...latestEvents([message, ...notices], 40)].at(-1)).toBe(message);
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

test.each([
    ["a colleague", "anna", false],
    ["the recipient", "gina", true],
])("the line about a recipient, among notices for five others from %s", async (_, sender, isShown) => {
    const person = (name: string) => ({ id: `@${name}:localhost`, name, avatar: null });
    const notice = (from: string, to: string) =>
        ({ key: to, sender: person(from), change: { kind: "shared", target: person(to) } }) as StateEventItem;
    const items = [notice("beat", "gina"), ...["a", "b", "c", "d", "e"].map((name) => notice(sender, name))];

    const { page } = await render(<StateEvents items={items} />);

    expect(page.querySelector(".sys > span") !== null).toBe(isShown);
});

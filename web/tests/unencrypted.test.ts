// @vitest-environment jsdom
/** The warning for unencrypted messages in encrypted rooms. */
import { createClient, EventStatus, MatrixEvent, Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { eventToItem } from "../src/client/events/eventToItem.ts";
import { CALL_DECLINE, CALL_NOTIFICATION } from "../src/model/calls.ts";

const client = createClient({ baseUrl: "http://localhost", userId: "@me:localhost" });
const TEXT = { msgtype: "m.text", body: "Hello" };
const EDIT = { ...TEXT, "m.new_content": TEXT, "m.relates_to": { rel_type: "m.replace", event_id: "$e" } };

const clear = (type: string, content: Record<string, unknown>, more = {}): MatrixEvent =>
    new MatrixEvent({ type, content, event_id: "$e", sender: "@eve:localhost", room_id: "!r:localhost", ...more });

function encrypted(content: Record<string, unknown>): MatrixEvent {
    const event = clear("m.room.message", content);
    event.makeEncrypted("m.room.encrypted", { ciphertext: "x" }, "curve", "ed");
    return event;
}

function edited(edit: MatrixEvent): MatrixEvent {
    const event = encrypted(TEXT);
    event.makeReplaced(edit);
    return event;
}

function isMarked(event: MatrixEvent, isRoomEncrypted = true): boolean {
    const room = new Room("!r:localhost", client, "@me:localhost");
    const content = { algorithm: "m.megolm.v1.aes-sha2" };
    const encryption = clear("m.room.encryption", content, { state_key: "", origin_server_ts: 2 });
    if (isRoomEncrypted) room.currentState.setStateEvents([encryption]);
    const item = eventToItem(client, room, event);
    return item?.kind === "message" && item.bypassesEncryption === true;
}

test("unencrypted messages and edits are marked in encrypted rooms, regardless of sender and time", () => {
    for (const event of [
        clear("m.room.message", TEXT),
        clear("m.room.message", TEXT, { sender: "@me:localhost" }),
        clear("m.room.message", TEXT, { origin_server_ts: 1 }),
        clear("m.sticker", { body: "Cat" }),
        edited(clear("m.room.message", EDIT)),
    ])
        expect([isMarked(event), isMarked(event, false)]).toEqual([true, false]);
});

test("encrypted, deleted and unsent messages, calls, reactions and state events are not marked", () => {
    const unsent = clear("m.room.message", TEXT);
    unsent.setStatus(EventStatus.SENDING);
    const events = [
        encrypted(TEXT),
        edited(encrypted(EDIT)),
        clear("m.room.encrypted", { ciphertext: "x" }),
        clear("m.room.message", {}, { unsigned: { redacted_because: { sender: "@eve:localhost" } } }),
        unsent,
        clear(CALL_NOTIFICATION, {}),
        clear(CALL_DECLINE, {}),
        clear("m.reaction", { "m.relates_to": { rel_type: "m.annotation", event_id: "$e", key: "👍" } }),
        clear("m.room.name", { name: "Ward" }, { state_key: "" }),
    ];
    expect(events.map((event) => isMarked(event))).toEqual(events.map(() => false));
});

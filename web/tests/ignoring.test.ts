// @vitest-environment jsdom
/** Ignored users. */
import { createClient, MatrixEvent, Room } from "matrix-js-sdk";
import { expect, test } from "vitest";
import { eventToItem } from "../src/client/events/eventToItem.ts";
import { Histories } from "../src/client/history/histories.ts";
import { MessageSource } from "../src/client/history/messageSource.ts";
import { priorityOf } from "../src/client/events/priority.ts";
import { ReactionIndex } from "../src/client/events/reactionIndex.ts";

const client = createClient({ baseUrl: "http://localhost", userId: "@me:localhost" });
const room = new Room("!r:localhost", client, "@me:localhost");
const eve = "@eve:localhost";
const event = (type: string, content: Record<string, unknown>, more = {}): MatrixEvent =>
    new MatrixEvent({
        type,
        content,
        event_id: `$${type}${JSON.stringify(content).length}`,
        sender: eve,
        room_id: room.roomId,
        origin_server_ts: 1,
        ...more,
    });
const ignore = (...ids: string[]): void =>
    client.store.storeAccountDataEvents([
        new MatrixEvent({
            type: "m.ignored_user_list",
            content: { ignored_users: Object.fromEntries(ids.map((id) => [id, {}])) },
        }),
    ]);

test("messages, previews, receipts and reactions of ignored users are hidden until they are no longer ignored", () => {
    const message = event("m.room.message", {
        msgtype: "m.text",
        body: "Buy my watches",
        "io.alphorn.priority": "critical",
    });
    const left = event(
        "m.room.member",
        { membership: "leave" },
        { state_key: eve, unsigned: { prev_content: { membership: "join" } } },
    );
    const reactions = new ReactionIndex();
    reactions.add(event("m.reaction", { "m.relates_to": { rel_type: "m.annotation", event_id: "$x", key: "👍" } }));
    const shown = (): unknown[] => [
        eventToItem(client, room, message) !== null,
        new MessageSource(client, new Histories(client, () => null)).messageOf(room, message) !== null,
        reactions.reactionsOf("$x", "@me:localhost", new Set(), [], client.getIgnoredUsers()).length,
        // State events of ignored users are shown.
        eventToItem(client, room, left) !== null,
    ];
    expect(shown()).toEqual([true, true, 1, true]);
    ignore(eve);
    expect(shown()).toEqual([false, false, 0, true]);
    expect(priorityOf(room, message)).toBeNull();
    ignore("@other:localhost");
    expect(shown()).toEqual([true, true, 1, true]);
});

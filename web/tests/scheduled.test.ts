import { expect, test } from "vitest";
import { parseDelayedEvents } from "../src/model/scheduled.ts";

const event = (id: string, more: Record<string, unknown> = {}) => ({
    delay_id: id,
    room_id: "!a",
    type: "m.room.message",
    scheduled_at: 1000,
    delay_ms: 500,
    content: { body: "later" },
    ...more,
});

test("the list contains messages only, the next one first", () => {
    const all = [
        event("late", { delay_ms: 900 }),
        event("soon"),
        event("older-server", { scheduled_at: undefined, running_since: 1000, delay_ms: undefined, delay: 700 }),
        event("call", { type: "org.matrix.msc3401.call.member", state_key: "_device" }),
        event("broken", { content: null }),
        null,
    ];
    const found = parseDelayedEvents({ delayed_events: all });
    expect(found.map((one) => [one.id, one.sendAt])).toEqual([
        ["soon", 1500],
        ["older-server", 1700],
        ["late", 1900],
    ]);
    for (const bad of [null, {}, { delayed_events: 1 }]) expect(parseDelayedEvents(bad)).toEqual([]);
});

test("messages that the server could not send are listed with their error", () => {
    const error = { errcode: "M_FORBIDDEN", error: "you are not in this room" };
    const found = parseDelayedEvents({
        delayed_events: [event("waits")],
        "io.alphorn.failed": [event("failed", { delay_ms: 1, error })],
    });
    expect(found.map((one) => [one.id, one.error])).toEqual([
        ["failed", error],
        ["waits", null],
    ]);
});

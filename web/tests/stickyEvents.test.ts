import { type ISyncResponse, SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator";
import { expect, it } from "vitest";

it("a sticky event is still stored when messages have displaced it from the timeline", () => {
    const message = { event_id: "$message", type: "m.room.message", origin_server_ts: Date.now(), content: {} };
    const sticky = { ...message, event_id: "$sticky", msc4354_sticky: { duration_ms: 3_600_000 } };
    const store = new SyncAccumulator({ maxTimelineEntries: 1 });
    for (const event of [sticky, message]) {
        const timeline = { events: [event], prev_batch: "p" };
        const response = { next_batch: "n", rooms: { join: { "!r": { timeline } } } } as unknown as ISyncResponse;
        store.accumulate(response);
    }
    expect(store.getJSON().roomsData.join["!r"]?.msc4354_sticky?.events).toEqual([sticky]);
});

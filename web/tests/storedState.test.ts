import { SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator";
import { expect, test } from "vitest";
import { readEarlierState } from "../src/client/sdk/storedState.ts";

test("the state that an earlier version has stored wins over its timeline", () => {
    const named = (name: string) => ({ event_id: `$${name}`, type: "m.room.name", state_key: "", content: { name } });
    const room = {
        "org.matrix.msc4222.state_after": { events: [named("resolved")] },
        timeline: { events: [named("rejected")], prev_batch: "p" },
    };
    const store = new SyncAccumulator();
    readEarlierState(store);

    store.accumulate({ next_batch: "n", rooms: { join: { "!r": room } } } as never, true);

    expect(store.getJSON().roomsData.join["!r"]?.state_after?.events).toEqual([named("resolved")]);
});

/** Up to version 1.1, the SDK stored the state of rooms under an unstable name, which it no longer reads. */
import type { IJoinedRoom, SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator";

const EARLIER_NAME = "org.matrix.msc4222.state_after";

type StoredRoom = IJoinedRoom & { [EARLIER_NAME]?: IJoinedRoom["state_after"] };

export function readEarlierState(accumulator: SyncAccumulator): void {
    const accumulate = accumulator.accumulate.bind(accumulator);

    accumulator.accumulate = (response, isStored) => {
        for (const room of Object.values<StoredRoom>(response.rooms?.join ?? {}))
            if (room[EARLIER_NAME]) room.state_after = room[EARLIER_NAME];
        accumulate(response, isStored);
    };
}

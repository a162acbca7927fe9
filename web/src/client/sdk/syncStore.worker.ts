/** The SDK's store of sync responses, in a worker. */
import { IndexedDBStoreWorker } from "matrix-js-sdk/lib/indexeddb-worker";
import type { SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator";
import { readEarlierState } from "./storedState.ts";

/** How many messages of each room are read at startup. The SDK's default is 50, which takes longer to process. */
const EVENTS_PER_ROOM = 30;

interface StoreWorkerInternals {
    backend?: { syncAccumulator?: { opts?: { maxTimelineEntries?: number } } };
}

const worker = new IndexedDBStoreWorker(postMessage as InstanceType<typeof Worker>["postMessage"]);
self.onmessage = (event: MessageEvent<{ command?: unknown }>) => {
    worker.onMessage(event);
    const accumulator = (worker as unknown as StoreWorkerInternals).backend?.syncAccumulator;
    if (event.data.command !== "setupWorker" || !accumulator) return;

    if (accumulator.opts) accumulator.opts.maxTimelineEntries = EVENTS_PER_ROOM;
    readEarlierState(accumulator as unknown as SyncAccumulator);
};

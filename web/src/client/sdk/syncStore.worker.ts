/** The SDK's store of sync responses, in a worker. */
import { IndexedDBStoreWorker } from "matrix-js-sdk/lib/indexeddb-worker";

/** How many messages of each room are read at startup. The SDK's default is 50, which takes longer to process. */
const EVENTS_PER_ROOM = 30;

interface StoreWorkerInternals {
    backend?: { syncAccumulator?: { opts?: { maxTimelineEntries?: number } } };
}

const worker = new IndexedDBStoreWorker(postMessage as InstanceType<typeof Worker>["postMessage"]);
self.onmessage = (event: MessageEvent<{ command?: unknown }>) => {
    worker.onMessage(event);
    const opts = (worker as unknown as StoreWorkerInternals).backend?.syncAccumulator?.opts;
    if (event.data.command === "setupWorker" && opts) opts.maxTimelineEntries = EVENTS_PER_ROOM;
};

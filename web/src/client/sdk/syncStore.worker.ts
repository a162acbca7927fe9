/** The SDK's store of sync responses, in a worker. */
import type { ISyncResponse } from "matrix-js-sdk";
import { IndexedDBStoreWorker } from "matrix-js-sdk/lib/indexeddb-worker";
import { keepStickyEvents } from "./stickyEvents.ts";

/** How many messages of each room are read at startup. The SDK's default is 50, which takes longer to process. */
const EVENTS_PER_ROOM = 30;

interface StoreWorkerInternals {
    backend?: { syncAccumulator?: { opts?: { maxTimelineEntries?: number } } };
}

const worker = new IndexedDBStoreWorker(postMessage as InstanceType<typeof Worker>["postMessage"]);
self.onmessage = (event: MessageEvent<{ command?: unknown; args?: unknown[] }>) => {
    if (event.data.command === "setSyncData") keepStickyEvents(event.data.args?.[0] as ISyncResponse);
    worker.onMessage(event);
    const opts = (worker as unknown as StoreWorkerInternals).backend?.syncAccumulator?.opts;
    if (event.data.command === "setupWorker" && opts) opts.maxTimelineEntries = EVENTS_PER_ROOM;
};

/** The worker's side of the SDK's store: the SDK's own commands, and those of `StoredTimelines`. */
import { IndexedDBStoreWorker } from "matrix-js-sdk/lib/indexeddb-worker.js";
import type { SyncAccumulator } from "matrix-js-sdk/lib/sync-accumulator.js";
import type { MessageChange } from "../../model/messageChange.ts";
import { readEarlierState } from "./storedState.ts";
import { StoredTimelines } from "./storedTimelines.ts";

/** How many messages of each room are read at startup. The SDK's default is 50, which takes longer to process. */
const EVENTS_PER_ROOM = 30;

interface Command {
    command: string;
    seq: number;
    args?: unknown[];
}

interface WorkerInternals {
    backend: { syncAccumulator: SyncAccumulator };
}

/** Returns the function that receives the page's messages. */
export function serveSyncStore(reply: (message: unknown) => void): (data: Command) => void {
    const worker = new IndexedDBStoreWorker(reply);
    let timelines: StoredTimelines;

    function setUp(): void {
        const accumulator = (worker as unknown as WorkerInternals).backend.syncAccumulator;

        (accumulator as unknown as { opts: { maxTimelineEntries: number } }).opts.maxTimelineEntries = EVENTS_PER_ROOM;
        readEarlierState(accumulator);
        timelines = new StoredTimelines(accumulator);
    }

    function answer({ seq }: Command, work: () => unknown): void {
        try {
            reply({ command: "cmd_success", seq, result: work() });
        } catch (error) {
            const { name, message } = error as Error;
            reply({ command: "cmd_fail", seq, error: { name, message } });
        }
    }

    return (data) => {
        if (data.command === "clean") return answer(data, () => timelines.clean(data.args![0] as MessageChange[]));
        if (data.command === "beginWrite") return answer(data, () => timelines.beginWrite());

        worker.onMessage({ data } as MessageEvent);
        if (data.command === "setupWorker") setUp();
    };
}

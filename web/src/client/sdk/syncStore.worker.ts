/** The SDK's store of sync responses, in a worker. */
import { serveSyncStore } from "./syncStoreCommands.ts";

const receive = serveSyncStore((message) => postMessage(message));
self.onmessage = (event) => receive(event.data);

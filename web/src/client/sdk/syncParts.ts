/** Passes on what the server says about rooms, after the SDK has processed it. The SDK's own view of gaps is not used. */
import type { IEvent, MatrixClient } from "matrix-js-sdk";
import { syncPrototype } from "./internals.ts";

interface Counts {
    notification_count?: number;
    highlight_count?: number;
}

export interface RoomPart {
    timeline?: { events?: Partial<IEvent>[]; limited?: boolean; prev_batch?: string | null };
    /** The edits and deletions in the gap before a limited timeline. `limited`: there were too many. */
    "io.alphorn.changes"?: { events?: Partial<IEvent>[]; limited?: boolean };
    ephemeral?: { events?: { type?: string; content?: unknown }[] };
    unread_notifications?: Counts;
    unread_thread_notifications?: Record<string, Counts>;
}

export interface SyncPart {
    rooms: [roomId: string, part: RoomPart][];
    /** The tokens of the request and of the response. */
    since: string | null;
    next: string;
    /** The SDK has read it from its store. */
    isStored: boolean;
}

const listeners = new WeakMap<MatrixClient, (part: SyncPart) => void>();
const { doSyncRequest, processSyncResponse } = syncPrototype;

// If the client is stopped while it starts, the SDK never waits for its first request, whose end would count as uncaught.
syncPrototype.doSyncRequest = function (options, since) {
    const response = doSyncRequest.call(this, options, since);
    response.catch(() => undefined);
    return response;
};

// Other replacements of this method import this file, so that the listener receives each chunk of a large response.
syncPrototype.processSyncResponse = async function (about, answer) {
    try {
        await processSyncResponse.call(this, about, answer);
    } finally {
        listeners.get(this.client)?.({
            rooms: Object.entries(answer.rooms?.join ?? {}) as SyncPart["rooms"],
            since: about.oldSyncToken ?? null,
            next: answer.next_batch ?? "",
            isStored: about.fromCache === true,
        });
    }
};

export function listenToSyncs(client: MatrixClient, listener: (part: SyncPart) => void): void {
    listeners.set(client, listener);
}

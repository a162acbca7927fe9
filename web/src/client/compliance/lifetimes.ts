/** Keeps the server's lifetimes and the classes of rooms current, and on the device: messages also expire without the server. */
import { ClientEvent, SyncState, type MatrixClient } from "matrix-js-sdk";
import type { WritableStore } from "../../model/store.ts";
import { storageOf } from "../deviceStorage.ts";
import { fetchServerLifetimes, serverLifetimes } from "../events/messageLifetime.ts";
import type { Session } from "../session/session.ts";
import { StoredValue } from "../storedValue.ts";
import { roomClasses } from "./status.ts";

const REFRESH_MS = 3_600_000;
const RETRY_MS = 30_000;

/** Call this before any message is read. Changes are stored until `stopped`. */
export async function restoreLifetimes(session: Session, stopped: AbortSignal): Promise<void> {
    const storage = storageOf(session);

    const keep = async <T>(store: WritableStore<T>, name: string): Promise<void> => {
        const stored = new StoredValue<T>(storage, name);
        store.set((await stored.read()) ?? store.getSnapshot());

        // `write` logs a failure.
        const stop = store.subscribe(() => void stored.write(store.getSnapshot()).catch(() => undefined));
        stopped.addEventListener("abort", stop);
    };

    await Promise.all([keep(serverLifetimes, "lifetimes"), keep(roomClasses, "room classes")]);
}

/** Asks after a sync, so also when the server answers again, and when the device wakes up. */
export function followLifetimes(client: MatrixClient): void {
    let dueAt = 0;

    client.on(ClientEvent.Sync, (state) => {
        if ((state !== SyncState.Prepared && state !== SyncState.Syncing) || Date.now() < dueAt) return;

        dueAt = Infinity;
        void fetchServerLifetimes(client).then((hasAnswered) => {
            dueAt = Date.now() + (hasAnswered ? REFRESH_MS : RETRY_MS);
        });
    });
}

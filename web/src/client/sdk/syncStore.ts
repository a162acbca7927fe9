/**
 * The SDK's store of rooms and recent messages, which forgets what is gone. Events of unencrypted rooms are not encrypted in it.
 *
 * Its sync token is also the position up to which the whole device has been cleaned. The next page receives everything after that
 * token again, so the store is only written while no removal is under way.
 */
import { IndexedDBStore, type ISyncResponse, type SyncAccumulator } from "matrix-js-sdk";
import { logged } from "../../model/failureLog.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { StoredTimelines } from "./storedTimelines.ts";

const DATABASE = "alphorn-sync";

export interface SyncStoreHooks {
    /** Called when the store has a sync response, which may hold what is gone. */
    onResponse(): void;
    /** Resolves to true when the other stores have removed all that has been reported. */
    mayWrite(): Promise<boolean>;
    /** The store has been written up to this token. */
    onWritten(token: string | null): void;
}

/** The SDK uses a worker, or the page itself if that does not start. */
interface Backend {
    doCmd?<T>(command: string, args?: unknown[]): Promise<T>;
    syncAccumulator: SyncAccumulator;
}

const startWorker = (): Worker => new Worker(new URL("./syncStore.worker.ts", import.meta.url), { type: "module" });

export class SyncStore extends IndexedDBStore {
    hooks: SyncStoreHooks | null = null;
    #inPage: StoredTimelines | null = null;
    #writing: Promise<unknown> = Promise.resolve();
    #isOpen = false;

    constructor(workerFactory = startWorker) {
        super({ indexedDB: globalThis.indexedDB, dbName: DATABASE, workerFactory });

        // After a failure, the SDK deletes the database.
        this.on("degraded", logged("syncStore"));

        const add = this.setSyncData;
        this.setSyncData = async (response: ISyncResponse) => {
            await add(response);
            this.hooks?.onResponse();
        };
    }

    override async startup(): Promise<void> {
        await super.startup();

        if (!this.#backend.doCmd) this.#inPage ??= new StoredTimelines(this.#backend.syncAccumulator);
        this.#isOpen = true;
    }

    /** Applies changes before all later sync responses. Returns true if the store has to be written, to remove something. */
    async clean(changes: readonly MessageChange[]): Promise<boolean> {
        return this.#inPage ? this.#inPage.clean(changes) : this.#backend.doCmd!("clean", [changes]);
    }

    /** Writes follow each other, because the SDK would skip one that begins during another. Syncing does not wait for them. */
    override async save(force = false): Promise<void> {
        const written = this.#writing.then(() => this.#write(force));
        this.#writing = written.catch(logged("syncStore"));

        if (force) await written;
    }

    override destroy(): Promise<void> {
        this.#isOpen = false;
        return super.destroy();
    }

    get #backend(): Backend {
        return this.backend as unknown as Backend;
    }

    async #write(force: boolean): Promise<void> {
        if (!force && !this.wantsSave()) return;
        if ((await this.hooks?.mayWrite()) === false || !this.#isOpen) return;

        // Both commands leave at once, so that no sync response comes between them.
        const token = this.#inPage ? this.#inPage.beginWrite() : this.#backend.doCmd!<string | null>("beginWrite");
        const [writtenTo] = await Promise.all([token, super.save(true)]);

        this.hooks?.onWritten(writtenTo);
    }
}

/** Creates everything in this folder, for the page and for a session. */

import { NodeAddresses } from "./nodeAddresses.ts";
import { ServerClock } from "./serverClock.ts";
import { failoverFetch, type Fetch } from "./failover.ts";
import { ResponseCache } from "./history/responseCache.ts";
import { type BrowserCache, FileCache } from "./history/fileCache.ts";
import { History } from "./history/history.ts";
import { LiveWriter } from "./history/liveWriter.ts";
import { SyncJournal } from "./history/syncJournal.ts";
import { type MessageStores, offlineFetch } from "./history/offlineFetch.ts";
import { deleteSessionDatabase, hasFreeSpace, openSessionDatabase, type SessionDatabase } from "./sessionDatabase.ts";
import { NoticeStore } from "./notice.ts";
import { type Channel, Outbox } from "./outbox/outbox.ts";
import { isOpenDeletion, type Transport } from "./outbox/item.ts";
import { OutboxRecords } from "./outbox/records.ts";
import { type Locks, Sender } from "./outbox/sender.ts";
import { OutboxCipher } from "./outbox/cipher.ts";
import type { LastContactStorage } from "./lastContact.ts";
import { NodeSelector } from "./nodeSelector.ts";
import { type DeviceStorage, DeviceSpace } from "./deviceSpace.ts";
import type { Runtime } from "./runtime.ts";
import { type Readable, WritableStore } from "../model/store.ts";
import { logged, logFailure } from "../model/failureLog.ts";
import { StartDocument } from "./startDocument.ts";
import { patientFetch } from "./busyServer.ts";

export interface Platform {
    runtime: Runtime;
    /** The origin of the page. */
    home: string;
    indexedDB: IDBFactory | null;
    storage: DeviceStorage | null;
    locks: Locks | null;
    channel: (name: string) => Channel | null;
    id: () => string;
    lastContactStorage: LastContactStorage | null;
    /** The caches for downloaded files, by name. */
    files: { open(name: string): Promise<BrowserCache>; delete(name: string): Promise<unknown> } | null;
}

const fileCacheName = (session: string): string => `alphorn-files:${session}`;

/** Sent events stay in the outbox for this time, if they do not appear in a timeline because of a gap. */
const SENT_EXPIRY_MS = 10 * 60 * 1000;
/** How often free space is checked. */
const STORAGE_CHECK_INTERVAL_MS = 60 * 1000;

export class Continuity {
    readonly clock: ServerClock;
    readonly addresses: NodeAddresses;
    readonly nodeSelector: NodeSelector;
    readonly deviceSpace: DeviceSpace;
    readonly #platform: Platform;
    readonly #failover: Fetch;
    readonly #session = new WritableStore<SessionContinuity | null>(null);

    constructor(platform: Platform) {
        const { runtime, home, indexedDB, storage } = platform;
        this.#platform = platform;
        this.clock = new ServerClock(runtime);
        this.addresses = new NodeAddresses(runtime, home, indexedDB);
        this.nodeSelector = new NodeSelector(
            runtime,
            this.addresses,
            this.clock,
            undefined,
            platform.lastContactStorage,
        );
        this.deviceSpace = new DeviceSpace(storage);
        this.#failover = patientFetch(runtime, failoverFetch(runtime, this.addresses, this.nodeSelector));
    }

    /** Null while nobody is signed in. */
    get session(): Readable<SessionContinuity | null> {
        return this.#session;
    }

    get status(): NodeSelector["status"] {
        return this.nodeSelector.status;
    }

    /** All requests to the server use this function. */
    readonly fetch: Fetch = (input, init) => (this.#session.getSnapshot()?.fetch ?? this.#failover)(input, init);

    async start(): Promise<void> {
        await this.addresses.load();
        this.nodeSelector.start();
    }

    /**
     * Opens the stored data of a session. Without storage everything stays in memory. With a `key`, only the outbox is
     * stored, encrypted with it: neither history nor files, because these are stored as the server sent them.
     */
    async openSession(user: string, device: string, key: CryptoKey | null = null): Promise<SessionContinuity> {
        const { indexedDB } = this.#platform;
        const database = indexedDB
            ? await openSessionDatabase(indexedDB, user, device).catch(logged("continuity", null))
            : null;
        const vault = database ? await OutboxCipher.open(database, key).catch(logged("continuity", null)) : null;
        this.#session.getSnapshot()?.close();
        const session = new SessionContinuity(
            this,
            this.#platform,
            this.#failover,
            `${user}:${device}`,
            database,
            vault,
            key === null,
        );
        this.#session.set(session);
        await session.outbox.load();
        void this.deviceSpace.requestPersistence();
        return session;
    }

    /** Deletes all stored data of a session. */
    async deleteSession(user: string, device: string): Promise<void> {
        this.#session.getSnapshot()?.close();
        this.#session.set(null);
        await this.#platform.files?.delete(fileCacheName(`${user}:${device}`)).catch(logged("continuity"));
        if (this.#platform.indexedDB)
            await deleteSessionDatabase(this.#platform.indexedDB, user, device).catch(logged("continuity"));
    }
}

export class SessionContinuity {
    /** Null on a shared computer. */
    readonly messageStores: MessageStores | null;
    readonly outbox: Outbox;
    readonly notice: NoticeStore;
    readonly history: History | null;
    readonly liveWriter: LiveWriter | null;
    readonly start: StartDocument;
    readonly fetch: Fetch;
    readonly #parent: Continuity;
    readonly #platform: Platform;
    readonly #name: string;
    readonly #database: SessionDatabase | null;
    readonly #files: FileCache | null;
    #sender: Sender | null = null;
    #storageTimer: unknown = null;
    #closed = false;
    #unsubscribe: () => void = () => {};

    constructor(
        parent: Continuity,
        platform: Platform,
        failover: Fetch,
        name: string,
        database: SessionDatabase | null,
        vault: OutboxCipher | null,
        reading: boolean,
    ) {
        const { runtime } = platform;
        this.#parent = parent;
        this.#platform = platform;
        this.#name = name;
        this.#database = database;
        this.history = database && reading ? new History(database, () => runtime.now()) : null;
        this.liveWriter = this.history && new LiveWriter(runtime, this.history);
        this.outbox = new Outbox({
            records: database && vault ? new OutboxRecords(database, vault) : null,
            clock: parent.clock,
            channel: database ? platform.channel(`alphorn-outbox:${name}`) : null,
            id: platform.id,
            freeSpace: () => parent.deviceSpace.freeSpace(this.history, this.#files),
        });
        this.notice = new NoticeStore(runtime, parent.status, this.outbox);
        this.#files = platform.files && reading ? new FileCache(() => platform.files!.open(fileCacheName(name))) : null;
        this.start = new StartDocument(failover);
        const { history } = this;
        this.messageStores = database && history && { history, journal: new SyncJournal(database), files: this.#files };
        this.fetch = this.#createFetch(this.start.fetch);
        this.#scheduleStorageCheck();
    }

    startSending(transport: Transport): void {
        this.#sender?.stop();
        const sender = new Sender(this.#platform.runtime, this.outbox, transport);
        this.#sender = sender;
        sender.setConnected(this.#parent.status.getSnapshot().state === "ok");
        sender.start(this.#platform.locks, `alphorn-outbox:${this.#name}`);
        let before = this.#parent.status.getSnapshot();
        this.#unsubscribe();
        this.#unsubscribe = this.#parent.status.subscribe(() => {
            const status = this.#parent.status.getSnapshot();
            sender.setConnected(status.state === "ok");
            // Retries immediately when the connection has recovered or another node is used.
            if (status.state === "ok" && (before.state !== "ok" || status.switchCount !== before.switchCount))
                sender.retryNow();
            if (status.state === "ok") void this.outbox.discardOldSent(SENT_EXPIRY_MS);
            before = status;
        });
    }

    /** Sends every deletion without further delay, and lets nothing before it wait for a file. */
    async hurryDeletions(): Promise<void> {
        await this.outbox.releaseHeld();
        this.#sender?.hurry(this.outbox.getSnapshot().items.filter(isOpenDeletion));
    }

    stopSending(): void {
        this.#unsubscribe();
        this.#sender?.stop();
        this.#sender = null;
    }

    close(): void {
        this.stopSending();
        this.start.end();
        this.#closed = true;
        this.#platform.runtime.clearTimeout(this.#storageTimer);
        this.#database?.close();
    }

    /** Frees space on a full device. Returns true once new data can be stored and all unsent messages are. */
    async recoverStorage(): Promise<boolean> {
        await this.#parent.deviceSpace.freeSpace(this.history, this.#files);
        const database = this.#database;
        return database !== null && (await hasFreeSpace(database)) && this.outbox.persistUnsaved();
    }

    /** Deletes history before the device is full. */
    #scheduleStorageCheck(): void {
        this.#storageTimer = this.#platform.runtime.setTimeout(() => {
            const { deviceSpace } = this.#parent;
            void deviceSpace
                .refresh()
                .then(() => deviceSpace.getSnapshot().tight && deviceSpace.freeSpace(this.history, this.#files))
                .catch(logged("continuity"))
                .then(() => this.#closed || this.#scheduleStorageCheck());
        }, STORAGE_CHECK_INTERVAL_MS);
    }

    #createFetch(failover: Fetch): Fetch {
        if (!this.#database || !this.messageStores) return failover;
        return offlineFetch(
            {
                runtime: this.#platform.runtime,
                addresses: this.#parent.addresses,
                nodeSelector: this.#parent.nodeSelector,
                responses: new ResponseCache(this.#database),
                ...this.messageStores,
            },
            failover,
        );
    }
}

/** Uses the APIs of the browser, and reacts to its network and visibility events. */
export function browserContinuity(runtime: Runtime): Continuity {
    const continuity = new Continuity({
        runtime,
        home: globalThis.location.origin,
        indexedDB: ifAllowed(() => globalThis.indexedDB),
        storage: navigator.storage ?? null,
        locks: navigator.locks ? (navigator.locks as unknown as Locks) : null,
        channel: (name) => (typeof BroadcastChannel === "undefined" ? null : new BroadcastChannel(name)),
        id: () => `a${crypto.randomUUID()}`,
        lastContactStorage: createLastContactStorage(),
        files: ifAllowed(() => globalThis.caches),
    });
    globalThis.addEventListener("online", () => continuity.nodeSelector.probeNow());
    document.addEventListener("visibilitychange", () =>
        continuity.nodeSelector.setVisible(document.visibilityState === "visible"),
    );
    const root = document.documentElement;
    const show = (): void => {
        root.dataset.link = continuity.status.getSnapshot().state;
    };
    continuity.status.subscribe(show);
    show();
    return continuity;
}

/** In some browsers, blocked storage throws when it is accessed. */
function ifAllowed<T>(what: () => T | undefined): T | null {
    try {
        return what() ?? null;
    } catch {
        return null;
    }
}

const CONTACT_KEY = "alphorn.contact";

function createLastContactStorage(): LastContactStorage {
    return {
        read: () => {
            try {
                return Number(localStorage.getItem(CONTACT_KEY)) || null;
            } catch (error) {
                logFailure("continuity", error);
                return null;
            }
        },
        write: (at) => {
            try {
                localStorage.setItem(CONTACT_KEY, String(at));
            } catch (error) {
                logFailure("continuity", error);
                // Without storage, only the time since this page was opened is known.
            }
        },
    };
}

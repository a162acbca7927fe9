/**
 * Keeps the search index of encrypted rooms in step with `MessageSource`. The index never leaves this device.
 *
 * Messages are added when they are decrypted, and older ones slowly in the background. A deletion or an expiry removes the text,
 * and so does an edit, after which the message is added again in its present form. A message without its key is kept without text,
 * so that the search can say what it has not covered.
 */
import { MatrixEventEvent, RoomEvent, type MatrixEvent, type Room } from "matrix-js-sdk";
import { logged, logFailure } from "../../model/failureLog.ts";
import { idle } from "../../model/idle.ts";
import type { IndexResponse, IndexState, RoomProgress } from "../../model/indexProtocol.ts";
import type { IndexChange, MessageRef, SearchDoc } from "../../model/search.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import { DAY_MS } from "../../model/time.ts";
import type { MessageItem } from "../../model/timeline.ts";
import type { AlphornClient } from "../client.ts";
import { expiredBefore } from "../events/messageLifetime.ts";
import { awaitsServer } from "../events/presentForm.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { serverNow } from "../serverTime.ts";
import type { LocalIndex } from "./localIndex.ts";
import { searchDocOf } from "./searchDoc.ts";

export interface IndexStatus {
    /** Older messages are being added. */
    reading: boolean;
    /** The number of messages in the index. */
    size: number;
    /** All encrypted rooms are indexed back to this time; 0 if they are indexed completely. */
    since: number;
    hasOlder: boolean;
    /** The number of messages that cannot be searched because their key is missing, by room. */
    locked: Readonly<Record<string, number>>;
    /** The rooms whose messages could not all be loaded. */
    failed: readonly string[];
    /** Increases whenever a search could have another result. */
    version: number;
}

export type IndexerParts = Pick<
    AlphornClient,
    "sdk" | "histories" | "messageSource" | "unread" | "indexBacklog" | "isUpToDate"
> & { security: { subscribe(listener: () => void): () => void; getSnapshot(): KeyAccess } };

interface KeyAccess {
    state: string;
    canDecryptBackup: boolean;
}

const INITIAL_PERIOD_MS = 60 * DAY_MS;
/** Most events of a large room, and without text. */
const CROWD_EVENT_TYPES = ["m.reaction", "m.room.member"];
const PAUSE_MS = 250;
const IDLE_TIMEOUT_MS = 2_000;
const FLUSH_DELAY_MS = 300;
/** Keys arrive one after the other. */
const KEYS_DELAY_MS = 2_000;
/** Less than this is the correction of a clock, not a longer lifetime. */
const EXPIRY_TOLERANCE_MS = 60_000;

export class Indexer extends Store<IndexStatus> {
    #rooms: Record<string, RoomProgress> = {};
    #state: IndexState = { size: 0, locked: {}, prunedBefore: 0 };
    #docs: SearchDoc[] = [];
    #outdated: readonly MessageRef[] = [];
    readonly #failed = new Set<string>();
    /** The rooms to read again, because keys have arrived. */
    readonly #unlocked = new Set<string>();
    readonly #wasLocked = new WeakSet<MatrixEvent>();
    /** The rooms in which earlier pages have lacked keys, and up to when they have read them. */
    readonly #lockedUpTo = new Map<string, number>();
    #opened: Promise<void> | null = null;
    #flushed: Promise<void> = Promise.resolve();
    #isReloading = false;
    #stopped = false;
    #busy = false;
    /** The earliest time back to which somebody has asked while the rooms were being read. */
    #wanted: number | null = null;
    #subscriptions: (() => void)[] = [];
    readonly #flushSoon = debounceOnce(() => void this.flush(), FLUSH_DELAY_MS);
    readonly #readUnlockedSoon = debounceOnce(() => void this.readRecent(), KEYS_DELAY_MS);

    constructor(
        private readonly parts: IndexerParts,
        private readonly index: LocalIndex,
    ) {
        super({ reading: true, size: 0, since: 0, hasOlder: false, locked: {}, failed: [], version: 0 });
    }

    /** From here on, the index follows all changes. It makes no request for older messages. */
    open(key: Promise<CryptoKey>): Promise<void> {
        this.#opened ??= this.#open(key);

        return this.#opened;
    }

    stop(): void {
        this.#stopped = true;
        for (const stop of this.#subscriptions.splice(0)) stop();
    }

    /** Adds what is missing of the last weeks. A room that is up to date costs no request. */
    readRecent(): Promise<void> {
        return this.#read(serverNow() - INITIAL_PERIOD_MS);
    }

    /** Indexes another period, for searches in older messages. */
    readOlder(): Promise<void> {
        return this.#read((this.getSnapshot().since || serverNow()) - 2 * INITIAL_PERIOD_MS);
    }

    /** Tries the messages again whose keys were missing, and the rooms that could not be loaded. */
    retry(): Promise<void> {
        for (const roomId of Object.keys(this.#state.locked)) this.#unlocked.add(roomId);

        return this.readRecent();
    }

    /** Resolves when the index has all that has happened so far. */
    flush(): Promise<void> {
        this.#flushed = this.#flushed.then(() => this.#flush()).catch(logged("indexer"));

        return this.#flushed;
    }

    async #open(key: Promise<CryptoKey>): Promise<void> {
        const { sdk, indexBacklog, security, isUpToDate } = this.parts;
        const opened = await this.index.open(await key);
        this.#rooms = opened.rooms ?? {};
        this.#take(opened);
        for (const roomId of Object.keys(this.#state.locked))
            this.#lockedUpTo.set(roomId, this.#rooms[roomId]?.newest ?? 0);

        let access = keyAccessOf(security.getSnapshot());
        const onSecurity = (): void => {
            const [before, now] = [access, keyAccessOf(security.getSnapshot())];
            access = now;
            if (now > before) void this.retry();
        };
        sdk.on(MatrixEventEvent.Decrypted, this.#onDecrypted).on(RoomEvent.MyMembership, this.#forgetLeftRooms);
        this.#subscriptions = [
            () =>
                sdk
                    .off(MatrixEventEvent.Decrypted, this.#onDecrypted)
                    .off(RoomEvent.MyMembership, this.#forgetLeftRooms),
            indexBacklog.subscribe(() => indexBacklog.getSnapshot() && this.#flushSoon()),
            isUpToDate.subscribe(this.#forgetLeftRooms),
            security.subscribe(onSecurity),
        ];

        this.#forgetLeftRooms();
        void this.flush();
    }

    /** Indexes all encrypted rooms back to `until`, the most recently active rooms first. */
    async #read(until: number): Promise<void> {
        this.#wanted = Math.min(this.#wanted ?? until, until);
        if (this.#busy) return;

        this.#busy = true;
        void this.#reloadOutdated();
        const isOpen = await this.#opened?.then(() => true, logged("indexer", false));
        while (this.#wanted !== null && !this.#stopped) {
            const wanted: number = this.#wanted;
            this.#wanted = null;

            for (const history of this.#encryptedRooms()) {
                const isRead =
                    isOpen && (await this.#readRoom(history, wanted).then(() => true, logged("indexer", false)));
                if (isRead) this.#failed.delete(history.room.roomId);
                else this.#failed.add(history.room.roomId);
            }
            await this.flush();
        }

        this.#busy = false;
        this.#publish({ reading: false });
    }

    #encryptedRooms(): RoomHistory[] {
        return this.parts.histories.all
            .filter(({ room }) => room.hasEncryptionStateEvent())
            .sort((a, b) => b.room.getLastActiveTimestamp() - a.room.getLastActiveTimestamp());
    }

    async #readRoom(history: RoomHistory, wanted: number): Promise<void> {
        const { room } = history;
        const stored = this.#rooms[room.roomId];
        const hasLongerLifetime = (stored?.expiredBefore ?? -Infinity) > expiredBefore(room) + EXPIRY_TOLERANCE_MS;
        const hasNewKeys = this.#unlocked.delete(room.roomId) && room.roomId in this.#state.locked;
        if (stored?.isChecked && (hasLongerLifetime || hasNewKeys))
            await this.#saveProgress(room.roomId, { ...stored, isChecked: false, expiredBefore: undefined });

        // First from the newest message to the indexed ones, then further back from the oldest.
        const until = Math.max(wanted, expiredBefore(room));
        let progress = await this.#catchUp(history, until);
        while (progress && progress.from !== null && progress.oldest > until && !this.#stopped) {
            const page = await this.#indexPage(room, progress.from);
            const oldest = Math.min(progress.oldest, page.oldest);
            progress = await this.#saveProgress(
                room.roomId,
                { ...progress, from: page.next, complete: page.next === null, oldest },
                progress,
            );
        }
    }

    /** Returns undefined if the room was forgotten meanwhile. */
    async #catchUp(history: RoomHistory, until: number): Promise<RoomProgress | undefined> {
        const { room, news } = history;
        const before = this.#rooms[room.roomId];
        const { events } = news.live;

        if (before?.isChecked && !history.hasUnproven && (events[0]?.at ?? Infinity) <= before.newest) {
            const fresh = events.filter(({ at }) => at > before.newest);
            if (fresh.length === 0) return before;

            await this.parts.unread.lookBack.decrypt(fresh);
            for (const { event } of fresh) this.#add(room.roomId, this.parts.messageSource.decrypted(event));
            await this.flush();

            return this.#saveProgress(
                room.roomId,
                { ...before, newest: Math.max(...fresh.map(({ at }) => at)) },
                before,
            );
        }

        // What is in the index can have changed at any time since, so there must be no gap after it.
        const known = before?.isChecked ? before : undefined;
        const noteCheck = (kind: "checking" | "checked"): Promise<void> => {
            if (!known) this.parts.indexBacklog.add({ kind, roomId: room.roomId });
            return this.flush();
        };
        const limit = Math.max(known?.newest ?? Math.min(until, before?.oldest ?? until), expiredBefore(room));
        let [newest, oldest] = [0, serverNow()];
        let from: string | null = null;
        await noteCheck("checking");
        do {
            const page: PageSpan = await this.#indexPage(room, from);
            [newest, oldest, from] = [Math.max(newest, page.newest), Math.min(oldest, page.oldest), page.next];
            if (this.#stopped) return undefined;
        } while (from !== null && oldest > limit);
        await noteCheck("checked");

        const progress = known
            ? { ...known, newest: Math.max(newest, known.newest) }
            : { from, newest, oldest, complete: from === null, isChecked: true };

        return this.#saveProgress(room.roomId, progress, before);
    }

    async #indexPage(room: Room, from: string | null): Promise<PageSpan> {
        this.#publish({ reading: true });

        // Only complete pages are stored for reading offline.
        const omittedTypes = isLargeRoom(room) ? CROWD_EVENT_TYPES : [];
        const { items, times, next, isUnproven } = await this.parts.messageSource.page(room.roomId, from, {
            omittedTypes,
        });
        for (const item of items) if (item.kind === "message") this.#add(room.roomId, item);
        await this.flush();
        if (isUnproven) throw new Error("the page may lack messages");

        // Leaves time for other work.
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
        await idle(IDLE_TIMEOUT_MS);

        return { next, oldest: Math.min(...times), newest: Math.max(...times, 0) };
    }

    /** `before`: what it continues. If the room was forgotten since, the progress is void. */
    async #saveProgress(
        roomId: string,
        progress: RoomProgress,
        before?: RoomProgress,
    ): Promise<RoomProgress | undefined> {
        if (before && !this.#rooms[roomId]) return undefined;

        this.#rooms[roomId] = progress;
        await this.index.progress(roomId, progress);
        this.#publish();

        return progress;
    }

    readonly #onDecrypted = (event: MatrixEvent): void => {
        const { messageSource, histories } = this.parts;
        const roomId = event.getRoomId() ?? "";
        const edited = event.isRelation("m.replace") && histories.find(roomId, event.getRelation()?.event_id ?? "");

        // Scheduled messages are decrypted too, but are in no room yet. Pages are added as a whole.
        const eventId = event.getId() ?? "";
        const isInRoom = histories.find(roomId, eventId) === event || this.#wasLocked.has(event);
        const item = isInRoom ? messageSource.decrypted(edited || event) : null;
        this.#add(roomId, item);

        if (event.isDecryptionFailure()) return void this.#wasLocked.add(event);
        if (!this.#wasLocked.delete(event)) return;

        // It has turned out to be no message.
        if (!item && !event.isRelation()) this.parts.indexBacklog.add({ kind: "deleted", roomId, eventId });

        // The same key may open messages that an earlier page could not read, and that this one has not loaded.
        if (event.getTs() <= (this.#lockedUpTo.get(roomId) ?? -Infinity)) {
            this.#lockedUpTo.delete(roomId);
            this.#unlocked.add(roomId);
            this.#readUnlockedSoon();
        }
    };

    /** The user may also have left a room while this page was closed. */
    readonly #forgetLeftRooms = (): void => {
        const { sdk, indexBacklog, isUpToDate } = this.parts;
        if (!isUpToDate.getSnapshot()) return;

        for (const roomId of Object.keys(this.#rooms))
            if (sdk.getRoom(roomId)?.getMyMembership() !== "join") indexBacklog.add({ kind: "missed", roomId });
    };

    #add(roomId: string, item: MessageItem | null): void {
        const doc = item && searchDocOf(roomId, item);
        if (!doc || !this.parts.sdk.getRoom(roomId)?.hasEncryptionStateEvent()) return;

        this.#docs.push(doc);
        this.#flushSoon();
    }

    async #flush(): Promise<void> {
        await this.#opened;
        const [docs, changes] = [this.#docs.splice(0), this.parts.indexBacklog.take()];
        if (docs.length + changes.length === 0) return;

        try {
            this.#take(await this.index.apply(changes, docs));
        } catch (error) {
            for (const change of changes) this.parts.indexBacklog.add(change);
            throw error;
        }
        for (const change of changes) await this.#noteInProgress(change);
    }

    async #noteInProgress(change: IndexChange): Promise<void> {
        const progress = this.#rooms[change.roomId];
        if (change.kind === "missed") {
            delete this.#rooms[change.roomId];
            if (progress && this.parts.histories.of(change.roomId)) void this.readRecent();
        }
        if (change.kind !== "expired" || !progress || progress.oldest >= change.before) return;

        // Once a day is enough to notice a longer lifetime, and saves a write each minute.
        if (change.before - (progress.expiredBefore ?? -Infinity) > DAY_MS)
            await this.#saveProgress(change.roomId, { ...progress, expiredBefore: change.before });
    }

    #take({ state = this.#state, outdated = [] }: IndexResponse): void {
        [this.#state, this.#outdated] = [state, outdated];
        this.#publish({ version: this.getSnapshot().version + 1 });
        void this.#reloadOutdated();
    }

    /** After a failure, they are tried again with the next change. */
    async #reloadOutdated(): Promise<void> {
        if (this.#isReloading) return;

        this.#isReloading = true;
        for (const { room, id } of this.#outdated) {
            if (this.#stopped || !this.parts.histories.of(room)) continue;

            try {
                const item = await this.parts.messageSource.load(room, id);
                const event = this.parts.histories.find(room, id);
                if (event && awaitsServer(event)) continue;

                const doc = item && searchDocOf(room, item);
                if (doc) this.#docs.push({ ...doc, isCurrent: true });
                else this.parts.indexBacklog.add({ kind: "deleted", roomId: room, eventId: id });
            } catch (error) {
                logFailure("indexer", error);
                this.#failed.add(room);
                this.#publish();
                break;
            }
        }
        this.#isReloading = false;
        if (this.#docs.length > 0) this.#flushSoon();
    }

    /** Called after each page, so it must not iterate over the rooms of the SDK. */
    #publish(changes: Partial<IndexStatus> = {}): void {
        const { size, locked, prunedBefore } = this.#state;
        const unfinished = Object.entries(this.#rooms).flatMap(([roomId, { complete, oldest }]) => {
            const room = complete ? null : this.parts.sdk.getRoom(roomId);

            return room && oldest > expiredBefore(room) ? [oldest] : [];
        });
        const since = Math.max(prunedBefore, ...unfinished);
        const hasOlder = since > prunedBefore;

        this.set({ ...this.getSnapshot(), size, locked, since, hasOlder, failed: [...this.#failed], ...changes });
    }
}

interface PageSpan {
    next: string | null;
    /** Infinity if the page is empty. */
    oldest: number;
    newest: number;
}

/** Higher when this device can get more keys. */
function keyAccessOf({ state, canDecryptBackup }: KeyAccess): number {
    return Number(state !== "unverified" && state !== "unknown") + Number(canDecryptBackup);
}

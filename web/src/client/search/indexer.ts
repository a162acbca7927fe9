/**
 * Adds messages of encrypted rooms to the search index: new ones immediately, older ones slowly in the background. The
 * index never leaves this device.
 */
import { MatrixEventEvent, RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import type { RoomProgress } from "../../model/indexProtocol.ts";
import type { HitKind, SearchDoc } from "../../model/search.ts";
import { idle } from "../../model/idle.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import { messageContent } from "../events/eventToItem.ts";
import { fetchHistoryPage } from "../events/historyPages.ts";
import type { LocalIndex } from "./localIndex.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { DAY_MS } from "../../model/time.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

export interface IndexStatus {
    /** Older messages are being added. */
    reading: boolean;
    /** The number of messages in the index. */
    size: number;
    /** All encrypted rooms are indexed back to this time; 0 if they are indexed completely. */
    since: number;
    hasOlder: boolean;
}

const INITIAL_PERIOD_MS = 60 * DAY_MS;
const EVENTS_PER_PAGE = 100;
/** Most events of a large room, and without text. */
const CROWD_EVENT_TYPES = ["m.reaction", "m.room.member"];
const PAUSE_MS = 250;
const IDLE_TIMEOUT_MS = 2_000;
const NO_PROGRESS: RoomProgress = { from: null, oldest: Number.POSITIVE_INFINITY, newest: 0, complete: false };

const KINDS: Record<string, HitKind> = {
    image: "picture",
    video: "picture",
    audio: "voice",
    voice: "voice",
    file: "file",
};

/** Returns null for events without text. */
export function toSearchDoc(event: MatrixEvent): SearchDoc | null {
    const id = event.getId();
    const sender = event.getSender();
    const room = event.getRoomId();
    if (!id || !sender || !room || event.isState() || event.isRedacted() || event.isDecryptionFailure()) return null;
    const relation = event.getRelation();
    const replaced = relation?.rel_type === "m.replace" ? relation.event_id : undefined;
    const content = event.getContent();
    const poll = (content["m.poll"] ?? content["org.matrix.msc3381.poll.start"]) as
        | { question?: Record<string, unknown> }
        | undefined;
    if (poll) {
        const question = poll.question?.["m.text"] ?? poll.question?.["org.matrix.msc1767.text"];
        const words = Array.isArray(question) ? (question[0] as { body?: unknown } | undefined)?.body : question;
        return typeof words === "string"
            ? { id, room, sender, at: event.getTs(), text: words, kind: "poll", edit: 0 }
            : null;
    }
    if (event.getType() !== "m.room.message") return null;
    const message = messageContent(((replaced && content["m.new_content"]) || content) as Record<string, unknown>);
    const about = { id: replaced ?? id, room, sender, at: event.getTs(), edit: replaced ? event.getTs() : 0 };
    if (message.type === "text" || message.type === "location")
        return message.body ? { ...about, text: message.body, kind: "text" } : null;
    if ("file" in message && message.type !== "sticker") {
        const caption = "caption" in message && message.caption ? `${message.caption}\n` : "";
        return { ...about, text: caption + message.file.name, kind: KINDS[message.type] ?? "file" };
    }
    return null;
}

export class Indexer extends Store<IndexStatus> {
    #rooms: Record<string, RoomProgress> = {};
    #docs: SearchDoc[] = [];
    #removedIds: string[] = [];
    #stopped = false;
    #busy = false;
    readonly #scheduleUpdate = debounceOnce(() => void this.#flush(), 500);

    constructor(
        private readonly client: MatrixClient,
        private readonly index: LocalIndex,
    ) {
        super({ reading: false, size: 0, since: 0, hasOlder: false });
    }

    async start(key: CryptoKey): Promise<void> {
        const { size, rooms } = await this.index.open(key);
        this.#rooms = rooms;
        this.set({ ...this.getSnapshot(), size });
        this.client.on(RoomEvent.Timeline, this.#onEvent);
        this.client.on(MatrixEventEvent.Decrypted, this.#onDecrypted);
        this.client.on(RoomEvent.Redaction, this.#onRedaction);
        this.client.on(RoomEvent.MyMembership, this.#onMembership);
        await this.read(Date.now() - INITIAL_PERIOD_MS);
    }

    stop(): void {
        this.#stopped = true;
        this.client.off(RoomEvent.Timeline, this.#onEvent);
        this.client.off(MatrixEventEvent.Decrypted, this.#onDecrypted);
        this.client.off(RoomEvent.Redaction, this.#onRedaction);
        this.client.off(RoomEvent.MyMembership, this.#onMembership);
    }

    /** Indexes all encrypted rooms back to `until`, the most recently active rooms first. */
    async read(until: number): Promise<void> {
        if (this.#busy || this.#stopped) return;
        this.#busy = true;
        this.set({ ...this.getSnapshot(), reading: true });
        for (const room of this.#encryptedRooms()) {
            if (this.#stopped) break;
            // After a failure the room is read again next time.
            await this.#readRoom(room, until).catch(logged("indexer"));
        }
        await this.#flush();
        this.#busy = false;
        this.set({ ...this.getSnapshot(), reading: false, ...this.#coverage() });
    }

    /** Indexes another period, for searches in older messages. */
    async readOlder(): Promise<void> {
        const { since } = this.getSnapshot();
        await this.read((since || Date.now()) - 2 * INITIAL_PERIOD_MS);
    }

    #encryptedRooms(): Room[] {
        return this.client
            .getRooms()
            .filter((room) => room.getMyMembership() === "join" && room.hasEncryptionStateEvent())
            .sort((a, b) => b.getLastActiveTimestamp() - a.getLastActiveTimestamp());
    }

    async #readRoom(room: Room, until: number): Promise<void> {
        let progress = this.#rooms[room.roomId] ?? NO_PROGRESS;
        // First from the newest message to the indexed ones, then further back from the oldest.
        if (progress.newest === 0 || room.getLastActiveTimestamp() > progress.newest)
            progress = await this.#catchUp(room, progress, until);
        while (!progress.complete && progress.from !== null && progress.oldest > until && !this.#stopped) {
            const page = await this.#indexPage(room, progress.from);
            progress = {
                ...progress,
                from: page.next,
                complete: page.next === null,
                oldest: Math.min(progress.oldest, page.oldest),
            };
            await this.#saveProgress(room.roomId, progress);
        }
    }

    async #catchUp(room: Room, before: RoomProgress, until: number): Promise<RoomProgress> {
        let newest = before.newest;
        let oldest = Number.POSITIVE_INFINITY;
        let from: string | null = null;
        for (;;) {
            const page: { next: string | null; oldest: number; newest: number } = await this.#indexPage(room, from);
            newest = Math.max(newest, page.newest);
            oldest = Math.min(oldest, page.oldest);
            from = page.next;
            const met = before.newest > 0 && page.oldest <= before.newest;
            if (met || from === null || oldest <= until || this.#stopped) {
                // If there is no gap, indexing continues from the earlier position.
                const progress = met
                    ? { ...before, newest, oldest: Math.min(before.oldest, oldest) }
                    : { from, newest, oldest, complete: from === null };
                await this.#saveProgress(room.roomId, progress);
                return progress;
            }
        }
    }

    async #indexPage(
        room: Room,
        from: string | null,
    ): Promise<{ next: string | null; oldest: number; newest: number }> {
        // Only complete pages are stored for reading offline.
        const omitted = isLargeRoom(room) ? CROWD_EVENT_TYPES : undefined;
        const { events, next } = await fetchHistoryPage(this.client, room.roomId, from, EVENTS_PER_PAGE, omitted);
        for (const event of events) this.#indexEvent(event);
        await this.#flush();
        // Leaves time for other work.
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
        await idle(IDLE_TIMEOUT_MS);
        const times = events.map((event) => event.getTs());
        return { next, oldest: Math.min(...times, Number.POSITIVE_INFINITY), newest: Math.max(...times, 0) };
    }

    async #saveProgress(room: string, progress: RoomProgress): Promise<void> {
        // JSON has no infinite numbers.
        const finite = { ...progress, oldest: Number.isFinite(progress.oldest) ? progress.oldest : Date.now() };
        this.#rooms[room] = finite;
        await this.index.progress(room, finite);
        this.set({ ...this.getSnapshot(), ...this.#coverage() });
    }

    /** How far back all rooms are indexed. Called after each page, so it must not iterate over the rooms of the SDK. */
    #coverage(): { since: number; hasOlder: boolean } {
        const unfinished = Object.values(this.#rooms).filter((one) => !one.complete && one.newest > 0);
        return {
            since: unfinished.length === 0 ? 0 : Math.max(...unfinished.map((one) => one.oldest)),
            hasOlder: unfinished.length > 0,
        };
    }

    readonly #onEvent = (event: MatrixEvent, room: Room | undefined): void => {
        if (!room?.hasEncryptionStateEvent() || event.status !== null) return;
        if (event.isBeingDecrypted() || event.getType() === "m.room.encrypted") return;
        this.#indexEvent(event);
    };

    readonly #onDecrypted = (event: MatrixEvent): void => this.#indexEvent(event);

    readonly #onRedaction = (event: MatrixEvent): void => {
        const id = event.event.redacts ?? (event.getContent().redacts as string | undefined);
        if (!id) return;
        this.#removedIds.push(id);
        this.#scheduleUpdate();
    };

    readonly #onMembership = (room: Room, membership: string): void => {
        if (membership !== "leave" && membership !== "ban") return;
        delete this.#rooms[room.roomId];
        void this.index.forgetRoom(room.roomId).catch(logged("indexer"));
    };

    #indexEvent(event: MatrixEvent): void {
        if (!event.isEncrypted()) return;
        if (event.isRedacted()) {
            const id = event.getId();
            if (id) this.#removedIds.push(id);
            return this.#scheduleUpdate();
        }
        const doc = toSearchDoc(event);
        if (!doc) return;
        this.#docs.push(doc);
        this.#scheduleUpdate();
    }

    async #flush(): Promise<void> {
        if (this.#docs.length + this.#removedIds.length === 0) return;
        const docs = this.#docs;
        const gone = this.#removedIds;
        this.#docs = [];
        this.#removedIds = [];
        try {
            const { size } = await this.index.add(docs, gone);
            this.set({ ...this.getSnapshot(), size });
        } catch (error) {
            logFailure("indexer", error);
            // The messages are indexed again with the room.
        }
    }
}

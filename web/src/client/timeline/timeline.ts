/** The timeline of a room or thread: events of the server, followed by unsent ones. */
import type { MatrixClient, MatrixEvent, Room } from "matrix-js-sdk";
import { callDurations } from "../../model/callDuration.ts";
import { urgencyOf } from "../../model/compose.ts";
import { mentionedIds } from "../../model/mentions.ts";
import { throttle, type Readable, Store } from "../../model/store.ts";
import { reuseIfEqual, type MessageItem, type TimelineItem } from "../../model/timeline.ts";
import { contentOfType, eventToItem, messageContent, personOf } from "../events/eventToItem.ts";
import { subscribeToRoom } from "./roomEvents.ts";
import { roomLifetime, serverLifetimes } from "../events/messageLifetime.ts";
import { serverNow } from "../serverTime.ts";
import type { PendingEvent, SessionOutbox } from "../messages/outbox.ts";
import { pendingChangesIn, relationOf, type PendingChanges } from "./pendingChanges.ts";
import { readerships, type MissingKeyReports, type Readership } from "./readReceipts.ts";
import { ReactionIndex } from "../events/reactionIndex.ts";
import { type TimelineSource, RoomWindow, ThreadWindow } from "./timelineWindow.ts";
import { logged, logFailure } from "../../model/failureLog.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { isMinor } from "../events/latestEvents.ts";

export interface TimelineView {
    items: readonly TimelineItem[];
    hasOlder: boolean;
    /** Unlike `!hasOlder`, this is false while nothing is loaded. */
    hasBeginning?: boolean;
    hasFailed?: boolean;
    /** The list ends before the newest message, because the user jumped to an older one. */
    hasNewer: boolean;
    loading: boolean;
    /** The last event before the "new" line. Null: nothing arrived while the user was away. */
    readUpTo: string | null;
    typing: readonly string[];
    /** The room is known, and this user is a member. */
    isJoined: boolean;
    maySend: boolean;
    /** How long messages are visible, in milliseconds; null if there is no limit. */
    lifetime: number | null;
    /** The message to scroll to. `turn` increases with each request. */
    scrollTarget: { eventId: string; turn: number } | null;
    /** Increases with each request to scroll to the end. */
    scrollToEndRequest: number;
}

const EMPTY: TimelineView = {
    items: [],
    hasOlder: false,
    hasNewer: false,
    loading: false,
    readUpTo: null,
    typing: [],
    isJoined: false,
    maySend: false,
    lifetime: null,
    scrollTarget: null,
    scrollToEndRequest: 0,
};

const RETRY_MS = 5000;
/** Messages of an encrypted room are decrypted one by one: updates are limited to this interval. */
const UPDATE_INTERVAL_MS = 40;
const CROWD_UPDATE_INTERVAL_MS = 1_000;
const EXPIRY_MAX_MS = 30_000;
const EXPIRY_MIN_MS = 500;

export class Timeline extends Store<TimelineView> {
    readonly #items = new Map<string, { event: MatrixEvent; item: TimelineItem | null; stale?: boolean }>();
    /** Items as they were last published, by event id. */
    readonly #lastItems = new Map<string, MessageItem>();
    readonly #reactions = new ReactionIndex();
    readonly #indexedEvents = new WeakSet<MatrixEvent>();
    readonly #source: TimelineSource;
    #loading = false;
    #retryAt = 0;
    #expiryTimer: ReturnType<typeof setTimeout> | undefined;
    #readUpTo: string | null;
    #scrollTarget: TimelineView["scrollTarget"] = null;
    #scrollToEndRequest = 0;
    /** The user sees new messages as they arrive. */
    #watched = false;
    /** While the view shows the newest messages, old ones may be unloaded. */
    #atEnd = true;
    readonly #scheduleUpdate = throttle(() => this.#update(), UPDATE_INTERVAL_MS);
    readonly #scheduleSlowUpdate = throttle(() => this.#update(), CROWD_UPDATE_INTERVAL_MS);
    readonly #unsubscribe: () => void;

    constructor(
        private readonly client: MatrixClient,
        readonly roomId: string,
        private readonly outbox: SessionOutbox,
        private readonly pendingDeletions: Readable<ReadonlySet<string>>,
        private readonly reports: MissingKeyReports,
        readonly threadId: string | null = null,
    ) {
        super(EMPTY);
        this.#source = threadId ? new ThreadWindow(client, roomId, threadId) : new RoomWindow(client, roomId);
        this.#readUpTo = this.#room()?.getEventReadUpTo(client.getSafeUserId()) ?? null;
        const unfollow = subscribeToRoom(client, roomId, {
            onUpdate: () => this.#scheduleUpdate(),
            onActivity: () => this.#scheduleCrowdUpdate(),
            onEventChanged: (eventId) => this.#invalidate(eventId),
            onEvent: (event) => this.#onEvent(event),
            onRedaction: (eventId, by) => this.#onRedaction(eventId, by),
            onMembersChanged: () => this.#invalidateAll(),
            onTimelineReset: (before, back, forward) => {
                // After a burst of reactions, only the gap is loaded, and not all reactions back to the last message.
                const keeps = !this.#atEnd || (this.#watched && isLargeRoom(this.#room()));
                if (this.#source instanceof RoomWindow) this.#source.onLiveReset(before, back, forward, keeps);
                this.#scheduleUpdate();
            },
        });
        const unwatch = [
            outbox.subscribe(() => this.#scheduleUpdate()),
            pendingDeletions.subscribe(() => this.#scheduleUpdate()),
            reports.subscribe(() => this.#scheduleUpdate()),
            serverLifetimes.subscribe(() => this.#scheduleUpdate()),
        ];
        this.#unsubscribe = () => {
            for (const stop of [unfollow, ...unwatch]) stop();
        };
        if (this.#source instanceof ThreadWindow) void this.#source.open().then(() => this.#scheduleUpdate());
        else void this.#room()?.decryptAllEvents();
        this.#update();
    }

    close(): void {
        clearTimeout(this.#expiryTimer);
        this.#unsubscribe();
    }

    /** Call this when the room is opened: it moves the "new" line to the last read message. */
    onRoomOpened(): void {
        const read = this.#room()?.getEventReadUpTo(this.client.getSafeUserId()) ?? null;
        this.#readUpTo = this.#watched && !this.#hasNewsAfter(read) ? null : read;
        this.#update();
        if (!isLargeRoom(this.#room())) this.loadMembers();
    }

    /** Of a large room, only the authors are known until this is called. */
    loadMembers(): void {
        void this.#room()
            ?.loadMembersIfNeeded()
            .then(() => this.#invalidateAll())
            // Without a server, members are loaded when the room is opened again.
            .catch(logged("timeline"));
    }

    /** Loads older messages, and further pages if one contains nothing to show. */
    loadOlder(): Promise<void> {
        return this.#load(
            () => this.#source.loadOlder(),
            () => this.#source.hasOlder,
            "newer",
        );
    }

    loadNewer(): Promise<void> {
        return this.#load(
            () => this.#source.loadNewer(),
            () => this.#source.hasNewer,
            "older",
        );
    }

    /** Scrolls to a message, and loads it if necessary. Returns false if it cannot be found. */
    async jumpTo(eventId: string): Promise<boolean> {
        const here = this.getSnapshot().items.some((item) => item.eventId === eventId);
        if (!here && this.#source instanceof RoomWindow) {
            if (!(await this.#source.jumpTo(eventId).catch(logged("timeline", false)))) return false;
            this.#atEnd = false;
        }
        this.#scrollTarget = { eventId, turn: (this.#scrollTarget?.turn ?? 0) + 1 };
        this.#update();
        return true;
    }

    jumpToEnd(): void {
        this.#scrollTarget = null;
        if (this.#watched) this.#readUpTo = null;
        this.#scrollToEndRequest += 1;
        this.#atEnd = true;
        if (this.#source instanceof RoomWindow && this.#source.hasNewer) this.#source.jumpToEnd();
        else this.#source.trim("older");
        this.#update();
    }

    /** The view reports whether it shows the newest messages. */
    setAtEnd(end: boolean): void {
        this.#atEnd = end;
    }

    /**
     * The view reports whether the user sees new messages as they arrive. The "new" line only marks what arrived while
     * they were away.
     */
    setWatched(watched: boolean): void {
        if (watched === this.#watched) return;
        this.#watched = watched;
        if (!watched)
            this.#readUpTo ??=
                this.#source
                    .events()
                    .findLast((event) => !event.status)
                    ?.getId() ?? null;
        else if (!this.#hasNewsAfter(this.#readUpTo)) this.#readUpTo = null;
        this.#update();
    }

    find(eventId: string): MatrixEvent | undefined {
        return this.#source.find(eventId);
    }

    /** Returns true if there are messages of others after this event. */
    #hasNewsAfter(eventId: string | null): boolean {
        const room = this.#room();
        if (!room || eventId === null) return false;
        const events = this.#source.events();
        const from = events.findIndex((event) => event.getId() === eventId) + 1;
        return events.slice(from).some((event) => {
            const item = this.#isInTimeline(event) ? this.#item(room, event) : null;
            return item?.kind === "message" && !item.own;
        });
    }

    async #load(load: () => Promise<void>, more: () => boolean, trim: "older" | "newer"): Promise<void> {
        if (!this.#room() || this.#loading || !more() || Date.now() < this.#retryAt) return;
        this.#loading = true;
        try {
            const before = this.getSnapshot().items.length;
            for (let page = 0; page < 4 && more(); page++) {
                await load();
                this.#retryAt = 0;
                this.#update();
                if (this.getSnapshot().items.length > before) break;
            }
        } catch (error) {
            logFailure("timeline", error);
            // Avoids a loop of failing requests; the next scroll tries again.
            this.#retryAt = Date.now() + RETRY_MS;
        } finally {
            this.#loading = false;
            this.#update();
        }
        // Separately: the list can only keep its scroll position if one end changes at a time.
        setTimeout(() => this.#source.trim(trim) && this.#update(), 50);
    }

    /** Removes expired messages while they are on the screen. */
    #updateAfter(ms: number): void {
        clearTimeout(this.#expiryTimer);
        this.#expiryTimer = setTimeout(() => this.#update(), Math.min(Math.max(ms + 1, EXPIRY_MIN_MS), EXPIRY_MAX_MS));
    }

    #room(): Room | null {
        return this.client.getRoom(this.roomId);
    }

    /** For what all members do: reading, typing, reacting and joining. */
    #scheduleCrowdUpdate(): void {
        if (isLargeRoom(this.#room())) this.#scheduleSlowUpdate();
        else this.#scheduleUpdate();
    }

    #invalidate(eventId: string): void {
        this.#items.delete(eventId);
        this.#scheduleUpdate();
    }

    #onEvent(event: MatrixEvent): void {
        this.#indexReaction(event);
        if (isMinor(event) || event.isState()) return this.#scheduleCrowdUpdate();

        const relation = event.getRelation();
        if (relation?.rel_type === "m.thread") this.#items.delete(String(relation.event_id));
        if (relation?.rel_type === "m.replace" && typeof relation.event_id === "string")
            this.#onEdit(relation.event_id, event);
        this.#scheduleUpdate();
    }

    /** The SDK only applies edits to events that it manages itself, not to those of our pages. */
    #onEdit(targetId: string, edit: MatrixEvent): void {
        const target = this.#source.find(targetId);
        this.#items.delete(targetId);
        if (!target || target.replacingEvent() === edit || this.#room()?.findEventById(targetId) === target) return;
        if (target.getSender() !== edit.getSender() || target.isState() || target.isRedacted()) return;
        if ((target.replacingEvent()?.getTs() ?? 0) <= edit.getTs()) target.makeReplaced(edit);
    }

    #onRedaction(eventId: string, by: MatrixEvent): void {
        const reacted = this.#reactions.remove(eventId);
        if (reacted) this.#items.delete(reacted);
        const target = this.#source.find(eventId);
        const room = this.#room();
        if (target && room && !target.isRedacted()) target.makeRedacted(by, room);
        this.#invalidate(eventId);
    }

    #indexReaction(event: MatrixEvent): void {
        if (this.#indexedEvents.has(event)) return;
        this.#indexedEvents.add(event);
        const target = this.#reactions.add(event);
        if (target) this.#items.delete(target);
    }

    /** Names or avatars may have changed: all items are created again. */
    #invalidateAll(): void {
        for (const cached of this.#items.values()) cached.stale = true;
        this.#scheduleCrowdUpdate();
    }

    #update(): void {
        const room = this.#room();
        if (!room) return this.set(EMPTY);
        const me = this.client.getSafeUserId();
        const events = this.#source.events();
        const pending = pendingChangesIn(this.outbox.getSnapshot(), this.roomId);
        const unsent = new Map(this.outbox.getSnapshot().map((one) => [one.txnId, one]));
        const items = this.#receivedItems(room, events, pending, unsent, me);
        if (!this.#source.hasNewer) this.#addPending(items, room, unsent, me);
        this.#pruneItems(events.length);
        this.set({
            items,
            hasOlder: this.#source.hasOlder,
            hasBeginning: !this.#source.hasOlder && events.length > 0,
            hasFailed: this.#retryAt > 0,
            hasNewer: this.#source.hasNewer,
            loading: this.#loading,
            readUpTo: this.#readUpTo,
            typing: this.#typing(room, me),
            isJoined: room.getMyMembership() === "join",
            maySend: room.maySendMessage(),
            lifetime: roomLifetime(room),
            scrollTarget: this.#scrollTarget,
            scrollToEndRequest: this.#scrollToEndRequest,
        });
    }

    #receivedItems(
        room: Room,
        events: readonly MatrixEvent[],
        pending: PendingChanges,
        unsent: Map<string, PendingEvent>,
        me: string,
    ): TimelineItem[] {
        for (const event of events) this.#indexReaction(event);
        const isOwnMessage = (event: MatrixEvent): boolean =>
            event.getSender() === me && !event.isState() && !isMinor(event);
        const readers = readerships(room, events, this.reports, isOwnMessage);
        const items: TimelineItem[] = [];
        const life = roomLifetime(room);
        const from = life === null ? -Infinity : serverNow() - life;
        const durations = callDurations(events);
        let next = Infinity;
        for (const event of events) {
            if (event.getTs() < from && !event.isState()) continue;
            if (!event.isState()) next = Math.min(next, event.getTs() - from);
            if (event.status !== null || !this.#isInTimeline(event)) continue;
            // Otherwise the message would flicker as undecryptable. Own messages are still shown as pending.
            if (event.isBeingDecrypted() && !event.isDecryptionFailure()) continue;
            let item = this.#item(room, event);
            if (!item) continue;
            const durationMs = durations.get(event.getId());
            if (durationMs && item.kind === "state-event") item = { ...item, change: { kind: "called", durationMs } };
            const txnId = item.own ? event.getUnsigned()?.transaction_id : undefined;
            for (const one of item.own ? [...unsent.values()] : [])
                if (one.txnId === txnId || one.eventId === item.eventId)
                    this.#confirmReceived(one, item.eventId!, unsent);
            items.push(
                item.kind === "message" ? this.#withPendingChanges(item, pending, readers.get(event), me) : item,
            );
        }
        if (life !== null) this.#updateAfter(next);
        return items;
    }

    /** The event arrived before the page was opened: it is no longer pending. */
    #confirmReceived(one: PendingEvent, eventId: string, unsent: Map<string, PendingEvent>): void {
        unsent.delete(one.txnId);
        setTimeout(() => this.outbox.confirmEcho(eventId, one.txnId), 0);
    }

    #isInTimeline(event: MatrixEvent): boolean {
        if (this.threadId) return true;
        const root = event.threadRootId;
        return !root || event.isThreadRoot || root === event.getId();
    }

    #item(room: Room, event: MatrixEvent): TimelineItem | null {
        const id = event.getId() ?? "";
        const cached = this.#items.get(id);
        if (cached?.event === event && !cached.stale) return cached.item;
        const item = reuseIfEqual(
            eventToItem(this.client, room, event),
            cached?.event === event ? cached.item : undefined,
        );
        this.#items.set(id, { event, item });
        return item;
    }

    /** Adds reactions, and applies unsent changes. */
    #withPendingChanges(
        item: MessageItem,
        pending: PendingChanges,
        readership: Readership | undefined,
        me: string,
    ): MessageItem {
        const id = item.eventId ?? "";
        if (item.content.type === "deleted") return item;
        if (pending.redacted.has(id) || this.pendingDeletions.getSnapshot().has(id))
            return { ...item, content: { type: "deleted", by: null }, reactions: [], thread: null };
        const reactions = this.#reactions.reactionsOf(
            id,
            me,
            pending.redacted,
            pending.reactions.get(id) ?? [],
            this.client.getIgnoredUsers(),
        );
        const edit = pending.edits.get(id);
        const [readCount, unable] = [readership?.readers.length ?? 0, readership?.unable ?? []];
        if (reactions.length + readCount + unable.length === 0 && !edit && !this.threadId) return item;
        let changed: MessageItem = { ...item, reactions };
        if (this.threadId) changed.thread = null;
        if (readCount > 0) changed = { ...changed, state: "read", readCount };
        if (unable.length > 0) changed.unreadableFor = unable;
        if (edit)
            changed = {
                ...changed,
                content: messageContent((edit.content["m.new_content"] ?? {}) as Record<string, unknown>),
                edited: true,
                state: edit.state,
            };
        const shown = reuseIfEqual(changed, this.#lastItems.get(id));
        this.#lastItems.set(id, shown);
        return shown;
    }

    #addPending(items: TimelineItem[], room: Room, unsent: Map<string, PendingEvent>, me: string): void {
        for (const one of unsent.values()) {
            if (one.roomId !== this.roomId) continue;
            const { rel_type, event_id } = relationOf(one);
            if (
                rel_type === "m.replace" ||
                rel_type === "m.annotation" ||
                rel_type === "m.reference" ||
                one.type === "m.room.redaction"
            )
                continue;
            if (one.eventId && items.some((item) => item.eventId === one.eventId)) continue;
            const thread = rel_type === "m.thread" ? event_id : null;
            if (thread === this.threadId || (!this.threadId && !thread)) items.push(pendingItem(room, one, me));
        }
    }

    /** Removes cached items of events that are no longer loaded. */
    #pruneItems(held: number): void {
        if (this.#items.size < held + 500) return;
        const ids = new Set(this.#source.events().map((event) => event.getId()));
        for (const held of [this.#items, this.#lastItems])
            for (const id of held.keys()) if (!ids.has(id)) held.delete(id);
    }

    #typing(room: Room, me: string): string[] {
        const writing = room
            .getMembersWithMembership("join")
            .filter((member) => member.typing && member.userId !== me && !this.client.isUserIgnored(member.userId));
        return writing.map((member) => personOf(room, member.userId).name);
    }
}

function pendingItem(room: Room, one: PendingEvent, me: string): MessageItem {
    const relation = relationOf(one) as {
        rel_type?: string;
        event_id?: string;
        is_falling_back?: boolean;
        "m.in_reply_to"?: { event_id?: string };
    };
    const threaded = relation.rel_type === "m.thread";
    return {
        kind: "message",
        key: one.txnId,
        eventId: one.eventId,
        txnId: one.txnId,
        sender: personOf(room, me),
        own: true,
        at: one.createdAt,
        content: contentOfType(one.type, one.content) ?? messageContent(one.content),
        edited: false,
        encrypted: room.hasEncryptionStateEvent(),
        replyTo: threaded && relation.is_falling_back ? null : (relation["m.in_reply_to"]?.event_id ?? null),
        threadRoot: threaded ? (relation.event_id ?? null) : null,
        thread: null,
        reactions: [],
        mentions: mentionedIds(one.content),
        mentionsMe: false,
        priority: room.currentState.mayTriggerNotifOfType("room", me) ? urgencyOf(one.content) : null,
        state: one.state,
        readCount: 0,
        refusal: one.refusal,
        progress: one.attachments.length > 0 ? (one.progress ?? 0) : null,
    };
}

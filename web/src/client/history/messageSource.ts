/**
 * The one source of what a message says at present, after edits, deletions, erasures and the room's lifetime.
 *
 * Whatever shows a message holds its id, and gets the rest from here: `watch` for one message, `pages` for a whole room. What
 * has to store text follows `onChange`. `scripts/checks/messages.mjs` refuses other ways to the content of a message.
 *
 * The source keeps no copies. It reads the events of `histories`, which syncs keep up to date, and lays the edits and
 * deletions that wait in the outbox over them.
 */
import { ClientEvent, SyncState, type IEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { callDurations } from "../../model/callDuration.ts";
import { logged } from "../../model/failureLog.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { Store, type Readable } from "../../model/store.ts";
import { reuseIfEqual, type MessageItem, type TimelineItem } from "../../model/timeline.ts";
import { eventToItem, withPendingChanges } from "../events/eventToItem.ts";
import { pendingChangesIn, type PendingChanges } from "../events/pendingChanges.ts";
import { presentForm } from "../events/presentForm.ts";
import { ReactionIndex } from "../events/reactionIndex.ts";
import { Failure, isRefusal } from "../failures.ts";
import type { PendingEvent } from "../messages/outbox.ts";
import type { Histories } from "./histories.ts";
import { fetchRoomPage } from "./pages.ts";
import type { RoomHistory } from "./roomHistory.ts";

/** Undefined: it is being loaded. Null: it has expired, is hidden from this user, or cannot be loaded at the moment. */
export type MessageState = MessageItem | null | undefined;

export interface MessagePage {
    /** Newest first, as the server has them: without what waits in the outbox. */
    items: TimelineItem[];
    /** The times of its events, also of those without an item. */
    times: number[];
    /** The token of the next page; null at the beginning of the room. */
    next: string | null;
    /** It comes from this device, which cannot prove that nothing is missing. */
    isUnproven: boolean;
}

export interface PageOptions {
    omittedTypes?: readonly string[];
    /** These messages stay loaded, so that watching them takes no request. */
    keeps?: (item: MessageItem) => boolean;
}

export class MessageSource {
    readonly #watched = new Map<string, Set<WatchedMessage>>();
    /** The events of the pages that are being read, by id. */
    readonly #openPages = new Set<Map<string, MatrixEvent>>();
    #unsent: readonly PendingEvent[] = [];
    readonly #pending = new Map<string, PendingChanges>();

    constructor(
        private readonly client: MatrixClient,
        private readonly histories: Histories,
    ) {
        histories.onChange((roomId, change) => {
            if (change === "events") for (const one of this.#watched.get(roomId) ?? []) one.update();
        });
        client.on(ClientEvent.Sync, (state) => {
            if (state !== SyncState.Prepared && state !== SyncState.Syncing) return;
            for (const room of this.#watched.values()) for (const one of room) one.retry();
        });
    }

    /** From now on, messages show the edits and deletions that wait in this outbox. */
    follow(outbox: Readable<readonly PendingEvent[]>): void {
        const update = (): void => {
            const [before, now] = [this.#unsent, outbox.getSnapshot()];
            const rooms = new Set([...before, ...now].map(({ roomId }) => roomId));
            const changed = [...rooms].filter((roomId) => signatureOf(before, roomId) !== signatureOf(now, roomId));

            this.#unsent = now;
            this.#pending.clear();
            for (const roomId of changed) {
                this.histories.of(roomId)?.onChange("events");
                for (const one of this.#watched.get(roomId) ?? []) one.update(true);
            }
        };

        outbox.subscribe(update);
        update();
    }

    /** Returns a function that removes the listener. */
    onChange(listener: (change: MessageChange) => void): () => void {
        return this.histories.onMessageChange(listener);
    }

    /** Loads the message while somebody is subscribed. */
    watch(roomId: string, eventId: string): Readable<MessageState> {
        return new WatchedMessage(this, this.histories, roomId, eventId, this.#watched);
    }

    /** Makes no request. */
    peek(roomId: string, eventId: string): MessageState {
        const history = this.histories.of(roomId);
        if (!history) return this.client.isInitialSyncComplete() ? null : undefined;

        const held = history.held.find(eventId);
        if (!held) return history.unavailable.has(eventId) ? null : undefined;

        return held.isUndecrypted ? undefined : this.messageOf(history.room, held.event);
    }

    /** The message as the server has it, without what waits in the outbox. Throws if the server is needed and does not answer. */
    async load(roomId: string, eventId: string): Promise<MessageItem | null> {
        const history = this.histories.of(roomId);
        if (!history || (history.unavailable.has(eventId) && !history.held.find(eventId))) return null;

        const held =
            history.held.find(eventId) ??
            (await history.fetch(eventId).catch((error: unknown) => (isRefusal(error) ? null : Promise.reject(error))));
        if (held) await this.#decrypt(held.event);

        return held ? messageOnly(eventToItem(this.client, history.room, held.event)) : null;
    }

    /** For an event of a history. Null if it is not shown as a message. */
    messageOf(room: Room, event: MatrixEvent): MessageItem | null {
        const item = messageOnly(eventToItem(room.client, room, event));

        return item && withPendingChanges(item, this.#pendingIn(room.roomId));
    }

    /** For an event that the server has sent in another way, as a result of a search. It ignores the outbox, like `load`. */
    async adopt(roomId: string, raw: Partial<IEvent>): Promise<MessageItem | null> {
        const history = this.histories.of(roomId);
        if (!history) return null;

        const event = history.held.glance(raw);
        await this.#decrypt(event);

        return messageOnly(eventToItem(this.client, history.room, event));
    }

    /** For an event whose key has just arrived. It ignores the outbox, like `load`. */
    decrypted(event: MatrixEvent): MessageItem | null {
        const history = this.histories.of(event.getRoomId() ?? "");
        const current = history?.held.find(event.getId() ?? "")?.event ?? event;

        return history ? messageOnly(eventToItem(this.client, history.room, current)) : null;
    }

    /** The type and content of a message that is loaded, or in the page that `pages` has just yielded. */
    presentEvent(roomId: string, eventId: string): { type: string; content: Record<string, unknown> } | undefined {
        const history = this.histories.of(roomId);
        const inPage = [...this.#openPages].find((page) => page.has(eventId));
        const event = history?.held.find(eventId)?.event ?? inPage?.get(eventId);
        const form = history && event && presentForm(history.room, event);

        const { edits, redacted } = this.#pendingIn(roomId);
        if (!event || form?.state !== "readable" || redacted.has(eventId)) return undefined;

        const waiting = edits.get(eventId)?.content["m.new_content"] as Record<string, unknown> | undefined;

        return { type: event.getType(), content: waiting ?? form.content };
    }

    /** One page of a room, with the replies in its threads. `from`: null starts at the newest message. */
    async page(roomId: string, from: string | null, options: PageOptions = {}): Promise<MessagePage> {
        const { events: _events, ...page } = await this.#fetchPage(this.#historyOf(roomId), from, options);

        return page;
    }

    /** A whole room, from its newest message back, as its timelines show it. */
    async *pages(roomId: string): AsyncGenerator<TimelineItem[]> {
        const history = this.#historyOf(roomId);
        const [me, ignored] = [history.room.myUserId, this.client.getIgnoredUsers()];
        // A reaction follows its message, so it is known when the message is reached.
        const reactions = new ReactionIndex();
        const open = new Map<string, MatrixEvent>();

        const complete = (item: MessageItem): MessageItem => {
            const pending = this.#pendingIn(roomId);
            const shown = withPendingChanges(item, pending);
            if (shown.content.type === "deleted") return shown;

            return { ...shown, reactions: reactions.reactionsOf(item.eventId!, me, pending.redacted, [], ignored) };
        };

        this.#openPages.add(open);
        try {
            let from: string | null = null;
            do {
                const page: MessagePage & { events: MatrixEvent[] } = await this.#fetchPage(history, from, {});
                if (page.isUnproven) throw new Failure("offline");

                open.clear();
                for (const event of page.events) {
                    open.set(event.getId()!, event);
                    reactions.add(event);
                }

                yield page.items.map((item) => (item.kind === "message" ? complete(item) : item));
                from = page.next;
            } while (from !== null);
        } finally {
            this.#openPages.delete(open);
        }
    }

    async #fetchPage(
        history: RoomHistory,
        from: string | null,
        { omittedTypes = [], keeps }: PageOptions,
    ): Promise<MessagePage & { events: MatrixEvent[] }> {
        const { room, held } = history;
        const page = await fetchRoomPage(this.client, room.roomId, from, "older", omittedTypes);
        const raws = page.events.filter((raw) => typeof raw?.event_id === "string");
        history.adopt({ events: [], members: page.members });

        const glanced = raws.map((raw) => held.glance(raw));
        for (const event of glanced) await this.#decrypt(event);

        // A deletion can arrive while the page is being decrypted.
        const events = glanced.map((event) => held.withLaterChanges(event));
        const durations = callDurations(events);
        const items = events.toReversed().flatMap((event): TimelineItem[] => {
            const item = eventToItem(this.client, room, event);
            const durationMs = durations.get(event.getId()!);
            // A deleted edit or vote does not say any more what it was.
            if (item?.kind === "message" && held.find(event.getId()!)?.isAttachment) return [];
            if (item?.kind === "message" && keeps?.(item)) held.keep(event);
            if (item?.kind === "state-event" && durationMs)
                return [{ ...item, change: { kind: "called", durationMs } }];

            return item ? [item] : [];
        });

        return {
            items,
            events,
            times: events.map((event) => event.getTs()),
            next: page.next,
            isUnproven: page.isUnproven,
        };
    }

    #historyOf(roomId: string): RoomHistory {
        const history = this.histories.of(roomId);
        if (!history) throw new Failure("not-found");

        return history;
    }

    /** A message that cannot be decrypted remains, and says so. */
    async #decrypt(event: MatrixEvent): Promise<void> {
        for (const part of [event, event.replacingEvent()])
            if (part?.isEncrypted()) await this.client.decryptEventIfNeeded(part).catch(logged("messageSource"));
    }

    #pendingIn(roomId: string): PendingChanges {
        const pending = this.#pending.get(roomId) ?? pendingChangesIn(this.#unsent, roomId);
        this.#pending.set(roomId, pending);

        return pending;
    }
}

const messageOnly = (item: TimelineItem | null): MessageItem | null => (item?.kind === "message" ? item : null);

/** Differs when the outbox changes other messages of the room, or changes them in another way. */
function signatureOf(unsent: readonly PendingEvent[], roomId: string): string {
    const { edits, redacted } = pendingChangesIn(unsent, roomId);

    return [...redacted, ...[...edits.values()].map(({ txnId, state }) => `${txnId} ${state}`)].join();
}

class WatchedMessage extends Store<MessageState> {
    /** The history that keeps the message loaded. */
    #history: RoomHistory | undefined;
    /** What the snapshot was read from. */
    #read: { held: object; version: number } | undefined;
    #request: "none" | "running" | "failed" = "none";

    constructor(
        private readonly source: MessageSource,
        private readonly histories: Histories,
        private readonly roomId: string,
        private readonly eventId: string,
        private readonly registry: Map<string, Set<WatchedMessage>>,
    ) {
        super(source.peek(roomId, eventId));
    }

    /** A room changes with each event that is decrypted, so this does nothing while the message itself is the same. */
    update(isForced = false): void {
        const history = this.histories.of(this.roomId);
        const held = history?.held.find(this.eventId);
        if (history !== this.#history) this.#retainIn(history);
        if (!isForced && held && this.#read?.held === held && this.#read.version === held.version) return;

        const state = this.source.peek(this.roomId, this.eventId);
        this.#read = held && { held, version: held.version };
        if (state === undefined && history && this.#request === "none") void this.#load();

        const isMissing = state === undefined && this.#request === "failed";
        this.set(isMissing ? null : reuseIfEqual(state, this.getSnapshot()));
    }

    /** The server has answered a sync. */
    retry(): void {
        if (this.#request === "failed") void this.#load();
        else if (!this.#history) this.update();
    }

    protected override onFirstSubscribe(): void {
        this.registry.set(this.roomId, (this.registry.get(this.roomId) ?? new Set()).add(this));
        this.update(true);
    }

    protected override onLastUnsubscribe(): void {
        const others = this.registry.get(this.roomId);
        others?.delete(this);
        if (others?.size === 0) this.registry.delete(this.roomId);
        this.#retainIn(undefined);
    }

    async #load(): Promise<void> {
        this.#request = "running";
        await this.source.load(this.roomId, this.eventId).catch(logged("messageSource"));

        this.#request = this.source.peek(this.roomId, this.eventId) === undefined ? "failed" : "none";
        if (this.registry.get(this.roomId)?.has(this)) this.update(true);
    }

    #retainIn(history: RoomHistory | undefined): void {
        this.#history?.retained.delete(this);
        history?.retained.set(this, this.eventId);
        this.#history = history;
    }
}

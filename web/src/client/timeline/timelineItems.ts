/** Turns the events of a timeline into items, and adds everything that waits in the outbox. */
import type { Room } from "matrix-js-sdk";
import { callDurations } from "../../model/callDuration.ts";
import { urgencyOf } from "../../model/compose.ts";
import { MAIN } from "../../model/history/unread.ts";
import { mentionedIds } from "../../model/mentions.ts";
import { isConversation, relationsOf } from "../../model/sendingMarks.ts";
import { reuseIfEqual, type MessageItem, type ThreadSummary, type TimelineItem } from "../../model/timeline.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import type { Unread } from "../history/unread.ts";
import type { PendingEvent, SessionOutbox } from "../messages/outbox.ts";
import { contentOfType, eventToItem, messageContent, personOf, withPendingChanges } from "../events/eventToItem.ts";
import { isMinor } from "../events/latestEvents.ts";
import { pendingChangesIn, type PendingChanges } from "../events/pendingChanges.ts";
import { readerships, type MissingKeyReports, type Readership } from "./readReceipts.ts";
import { threadSummary } from "./threadSummary.ts";

const STABLE_ITEMS_MAX = 3_000;

export interface ItemParts {
    unread: Unread;
    outbox: SessionOutbox;
    reports: MissingKeyReports;
}

export class TimelineItems {
    readonly #items = new WeakMap<HeldEvent, { version: string; item: TimelineItem | null }>();
    /** Items as they were last published, by key. */
    readonly #lastItems = new Map<string, MessageItem>();
    #generation = 0;

    constructor(
        private readonly history: RoomHistory,
        private readonly threadId: string | null,
        private readonly parts: ItemParts,
    ) {}

    /** Names or avatars may have changed: all items are created again. */
    invalidateAll(): void {
        this.#generation += 1;
    }

    /** `stretch` has these events, and those of other scopes. `isLive`: it reaches the newest event. */
    of(events: readonly HeldEvent[], stretch: readonly HeldEvent[], isLive: boolean): TimelineItem[] {
        const { history, threadId } = this;
        const { room } = history;
        const me = room.myUserId;
        const pending = pendingChangesIn(this.parts.outbox.getSnapshot(), room.roomId);
        const unsent = new Map(this.parts.outbox.getSnapshot().map((one) => [one.txnId, one]));
        const isOwnMessage = ({ isOwn, event }: HeldEvent): boolean => isOwn && !event.isState() && !isMinor(event);
        const readers = readerships(history, threadId ?? MAIN, stretch, this.parts.reports, isOwnMessage);
        const unread = this.parts.unread.of(history);
        const durations = callDurations(events.map(({ event }) => event));

        const items: TimelineItem[] = [];
        if (this.#lastItems.size > STABLE_ITEMS_MAX) this.#lastItems.clear();
        for (const held of events) {
            // A deleted edit or vote does not say any more what it was. The line of a call has a relation too.
            let item = this.#item(held);
            if (!item || (held.isAttachment && item.kind === "message")) continue;

            const durationMs = durations.get(held.id);
            if (durationMs && item.kind === "state-event") item = { ...item, change: { kind: "called", durationMs } };
            if (item.own) this.#confirmReceived(held, unsent);
            if (item.kind === "message") {
                const thread = threadId ? null : threadSummary(history, unread, item, isLive);
                item = this.#withPendingChanges(item, thread, pending, readers.get(held.id), me);
            }
            items.push(item);
        }
        if (isLive) this.#addPending(items, room, unsent, pending);

        return items;
    }

    /** The event arrived before the page was opened: it is no longer pending. */
    #confirmReceived({ id, event }: HeldEvent, unsent: Map<string, PendingEvent>): void {
        const txnId = event.getUnsigned()?.transaction_id;
        for (const one of [...unsent.values()]) {
            if (one.txnId !== txnId && one.eventId !== id) continue;

            unsent.delete(one.txnId);
            setTimeout(() => this.parts.outbox.confirmEcho(id, one.txnId), 0);
        }
    }

    #item(held: HeldEvent): TimelineItem | null {
        const { room } = this.history;
        const cached = this.#items.get(held);
        const version = `${held.version} ${this.#generation}`;
        if (cached?.version === version) return cached.item;

        const item = reuseIfEqual(eventToItem(room.client, room, held.event), cached?.item);
        this.#items.set(held, { version, item });
        return item;
    }

    /** Adds reactions, and applies unsent changes. */
    #withPendingChanges(
        item: MessageItem,
        thread: ThreadSummary | null,
        pending: PendingChanges,
        readership: Readership | undefined,
        me: string,
    ): MessageItem {
        const id = item.eventId ?? "";
        // The replies to a deleted message remain.
        if (item.content.type === "deleted") return this.#stable({ ...item, thread });
        if (pending.redacted.has(id)) return { ...item, content: { type: "deleted", by: null }, reactions: [], thread };
        const reactions = this.history.held.reactions.reactionsOf(
            id,
            me,
            pending.redacted,
            pending.reactions.get(id) ?? [],
            this.history.room.client.getIgnoredUsers(),
        );
        const [readCount, unable] = [readership?.readers.length ?? 0, readership?.unable ?? []];
        const isPlain = reactions.length + readCount + unable.length === 0 && !pending.edits.has(id);
        if (isPlain && thread === item.thread) return item;
        let changed: MessageItem = { ...item, reactions, thread };
        if (readCount > 0) changed = { ...changed, state: "read", readCount };
        if (unable.length > 0) changed.unreadableFor = unable;
        return this.#stable(withPendingChanges(changed, pending));
    }

    #stable(item: MessageItem): MessageItem {
        const shown = reuseIfEqual(item, this.#lastItems.get(item.key));
        this.#lastItems.set(item.key, shown);
        return shown;
    }

    #addPending(items: TimelineItem[], room: Room, unsent: Map<string, PendingEvent>, pending: PendingChanges): void {
        for (const one of unsent.values()) {
            if (one.roomId !== room.roomId || !isConversation(one) || one.sendAt !== undefined) continue;
            if (one.eventId && items.some((item) => item.eventId === one.eventId)) continue;
            if (relationsOf(one.content).thread === this.threadId)
                items.push(withPendingChanges(pendingItem(room, one, room.myUserId), pending));
        }
    }
}

function pendingItem(room: Room, one: PendingEvent, me: string): MessageItem {
    const { thread, replyTo } = relationsOf(one.content);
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
        replyTo,
        threadRoot: thread,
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

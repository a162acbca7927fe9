/** The timeline of a room or thread: events of the server, followed by unsent ones. */
import type { MatrixClient, Room } from "matrix-js-sdk";
import { logged, logFailure } from "../../model/failureLog.ts";
import { MAIN } from "../../model/history/unread.ts";
import { Store, throttle } from "../../model/store.ts";
import type { TimelineItem } from "../../model/timeline.ts";
import { isRefusal } from "../failures.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { Histories } from "../history/histories.ts";
import type { Towards } from "../history/pages.ts";
import type { Reading } from "../history/reading.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { personOf } from "../events/eventToItem.ts";
import { roomLifetime } from "../events/messageLifetime.ts";
import { ReadingPlace } from "./readingPlace.ts";
import { subscribeToRoom } from "./roomEvents.ts";
import { ScrollPosition, type ScrollTarget } from "./scrollPosition.ts";
import { TimelineItems, type ItemParts } from "./timelineItems.ts";
import { TimelineWindow } from "./timelineWindow.ts";

/** Where a message is. */
export interface MessagePlace {
    eventId: string;
    /** The first message of its thread; null in the main timeline. */
    root: string | null;
}

export interface TimelineView {
    items: readonly TimelineItem[];
    hasOlder: boolean;
    /** Unlike `!hasOlder`, this is false while nothing is loaded. */
    hasBeginning?: boolean;
    /** The end at which the last request has failed. */
    failed?: Towards | null;
    /** The list ends before the newest message: the user has jumped to an older one, or a gap follows. */
    hasNewer: boolean;
    loading: boolean;
    /** The place at which the timeline opens is not known yet. */
    isOpening: boolean;
    /** There may be unread messages before those that are shown. */
    isSeeking: boolean;
    /** Some of the history comes from this device, and may lack messages. */
    isUnproven: boolean;
    /** The event below the "new" line. Null: nothing arrived while the user was away. */
    firstNew: string | null;
    /** The unread messages of this timeline. `isSkipped`: a jump has passed some, which stay unread. */
    unread: { count: number; isLowerBound: boolean; isSkipped: boolean };
    /** The unread mentions, oldest first. A room has those of its threads too. */
    mentions: readonly MessagePlace[];
    /** The messages that were edited after the user had read them. A room has those of its threads too. */
    corrections: readonly string[];
    /** The threads of a room that have unread replies. */
    threads: readonly { root: string; count: number }[];
    typing: readonly string[];
    /** The room is known, and this user is a member. */
    isJoined: boolean;
    maySend: boolean;
    /** How long messages are visible, in milliseconds; null if there is no limit. */
    lifetime: number | null;
    scrollTarget: ScrollTarget | null;
}

const EMPTY: TimelineView = {
    items: [],
    hasOlder: false,
    hasNewer: false,
    loading: false,
    isOpening: true,
    isSeeking: false,
    isUnproven: false,
    firstNew: null,
    unread: { count: 0, isLowerBound: false, isSkipped: false },
    mentions: [],
    corrections: [],
    threads: [],
    typing: [],
    isJoined: false,
    maySend: false,
    lifetime: null,
    scrollTarget: null,
};

const RETRY_MS = 5000;
/** A page has reached further than the syncs, which will follow soon. */
const SYNC_WAIT_MS = 500;
/** Messages of an encrypted room are decrypted one by one: updates are limited to this interval. */
const UPDATE_INTERVAL_MS = 40;
const CROWD_UPDATE_INTERVAL_MS = 1_000;
/** Longer than an update takes, because the list can only keep its scroll position if one end changes at a time. */
const TRIM_DELAY_MS = 100;

export interface TimelineParts extends ItemParts {
    histories: Histories;
    reading: Reading;
}

export class Timeline extends Store<TimelineView> {
    /** Null until a sync has brought the room. */
    #source: { window: TimelineWindow; items: TimelineItems } | null = null;
    readonly #position: ScrollPosition;
    #isOpen = false;
    #loading = false;
    #failed: Towards | null = null;
    #retryAt = 0;
    #filledGap: HeldEvent | undefined;
    #place = new ReadingPlace();
    /** The user sees new messages as they arrive. */
    #watched = false;
    readonly #scheduleUpdate = throttle(() => this.#update(), UPDATE_INTERVAL_MS);
    readonly #scheduleSlowUpdate = throttle(() => this.#update(), CROWD_UPDATE_INTERVAL_MS);
    readonly #subscriptions: (() => void)[];

    constructor(
        private readonly client: MatrixClient,
        readonly roomId: string,
        readonly threadId: string | null,
        private readonly parts: TimelineParts,
    ) {
        super(EMPTY);
        this.#position = new ScrollPosition(parts.unread, this.#scheduleUpdate);
        this.#subscriptions = [
            subscribeToRoom(client, roomId, {
                onUpdate: this.#scheduleUpdate,
                onTyping: () => this.#scheduleCrowdUpdate(),
                onMembersChanged: () => this.#invalidateAll(),
            }),
            parts.histories.onChange((changed, change) => {
                if (changed === roomId) change === "crowd" ? this.#scheduleCrowdUpdate() : this.#scheduleUpdate();
            }),
            ...[parts.outbox, parts.reports].map((store) => store.subscribe(this.#scheduleUpdate)),
        ];
        this.#update();
    }

    get isShown(): boolean {
        return this.#isOpen;
    }

    close(): void {
        for (const stop of this.#subscriptions.splice(0)) stop();
        this.#position.begin();
        this.#source?.window.close();
    }

    /** The timeline appears on the screen: at its first unread message, or where it was if a panel has only covered it. */
    show(wasCovered = false): void {
        this.#isOpen = true;
        if (!wasCovered) this.#place = new ReadingPlace();
        this.#filledGap = this.#window()?.history.beforeGap;
        this.#window()?.showEnd();
        this.#position.seekFirstUnread(this.#place.top);
        this.#update();

        if (!isLargeRoom(this.#room())) this.loadMembers();
        if (!this.threadId) this.parts.reading.clearMarkedUnread(this.roomId).catch(logged("timeline"));
    }

    hide(): void {
        this.#isOpen = this.#watched = false;
        this.#position.begin();
        this.#position.target = null;
        this.#window()?.hide();
        this.#update();
    }

    /** Of a large room, only the authors are known until this is called. */
    loadMembers(): void {
        void this.#room()
            ?.loadMembersIfNeeded()
            .then(() => this.#invalidateAll())
            // Without a server, members are loaded when the room is opened again.
            .catch(logged("timeline"));
    }

    loadOlder(): Promise<void> {
        return this.#load("older", (window) => window.loadOlder());
    }

    loadNewer(): Promise<void> {
        return this.#load("newer", async (window) => {
            if (!(await window.loadNewer())) await new Promise((resolve) => setTimeout(resolve, SYNC_WAIT_MS));
        });
    }

    /**
     * Scrolls to a message, and loads it if necessary. Returns its place, which the caller has to open if that is another
     * timeline, or null if the message does not exist. Throws if the server does not answer.
     */
    async jumpTo(eventId: string): Promise<MessagePlace | null> {
        const wasSeeking = this.#position.isSeeking || this.#position.target?.kind === "unread";
        const isCurrent = this.#position.begin();
        this.#position.isOpening = wasSeeking && !this.#place.isLineFixed;
        this.#update();

        let hasJumped = false;
        try {
            const window = await this.#whenKnown();
            const place = await this.#placeOf(window, eventId);
            const isHere = place?.root === this.threadId || place?.eventId === this.threadId;
            if (!place || !isHere) return place;

            hasJumped = await window.showAround(place.eventId, isCurrent);
            if (hasJumped) this.#position.set("message", place.eventId);
            if (hasJumped) this.#place.noteJump();

            return hasJumped || !isCurrent() ? { ...place, root: this.threadId } : null;
        } finally {
            if (isCurrent() && !hasJumped && this.#position.isOpening) this.#position.seekFirstUnread();
            else if (isCurrent()) this.#position.isOpening = false;
            this.#update();
        }
    }

    /** Shows the end, where the user's new message will appear. What that skips stays unread. */
    showOwnMessage(): void {
        this.#place.skip(this.#place.ahead(this.#unread()).slice(0, 1));
        this.#goToEnd();
    }

    /** The user has chosen the end, so what that skips counts as read. */
    jumpToEnd(): void {
        this.#place.forgetSkipped();
        this.#goToEnd();
    }

    jumpToFirstUnread(): void {
        this.#place.isLineFixed = false;
        this.#watched = false;

        // With too many unread messages, the first one that is loaded is not the first one.
        const window = this.#window();
        const isKnown = window && this.parts.unread.knowledgeOf(window.history, window.scope) === "known";
        this.#position.seekFirstUnread(isKnown ? this.#place.firstSkipped(this.#unread())?.id : undefined);
        this.#update();
    }

    /**
     * The view reports which events were on the screen, while the user could see them. Returns false if some of them are
     * still unread, because their keys or earlier messages are missing.
     */
    markSeen(eventIds: readonly string[]): boolean {
        const window = this.#window();
        if (!window || this.#position.isSeeking || this.#position.isOpening) return false;

        const { history, scope, stretch } = window;
        const { reading, unread } = this.parts;

        // A key has just arrived, and the screen does not show its messages yet.
        const isOutdated = (item: TimelineItem): boolean =>
            item.kind === "message" &&
            item.content.type === "locked" &&
            item.content.reason !== "decrypting" &&
            !item.content.isEdit &&
            history.held.find(item.eventId ?? "")?.event.isDecryptionFailure() === false;
        if (this.getSnapshot().items.some(isOutdated)) return false;

        const corrected = reading.markEditsSeen(history, scope, eventIds);
        const before = unread.of(history).unread.filter((held) => held.isSeen).length;
        const isKnown = ["known", "beyond"].includes(unread.knowledgeOf(history, scope));
        const seen = new Set(this.#place.onSeen(eventIds, this.#unread(), isKnown));

        // A mention is done with when it was seen, even if the mark cannot move that far yet.
        if (unread.of(history).unread.filter((held) => held.isSeen).length > before) history.onChange("events");
        reading.markSeen(history, scope, stretch, seen);
        // The edit, and what was read after it, can be far from the corrected message.
        if (corrected) reading.markSeen(history, scope, history.news.live, new Set([...corrected, ...seen]));
        if (this.getSnapshot().unread.isSkipped !== !!this.#place.firstSkipped(this.#unread())) this.#scheduleUpdate();

        const edits = unread.of(history).corrections.filter((held) => held.scope === scope);
        if (!isKnown && seen.size === 0) return false;
        if (edits.length > 0) return !edits.some(({ corrects }) => eventIds.includes(corrects ?? ""));

        return !this.#unread().some(({ id }) => seen.has(id));
    }

    /**
     * The view reports whether the user sees new messages as they arrive. The "new" line only marks what arrived while
     * they were away.
     */
    setWatched(watched: boolean): void {
        this.#watched = watched;
        this.#scheduleUpdate();
    }

    #goToEnd(): void {
        this.#position.begin();
        this.#position.set("end", null);
        if (this.#watched && this.#unread().length === 0) this.#place.firstNew = null;
        if (this.#isOpen) this.#window()?.showEnd();
        this.#update();
    }

    /** The unread messages of this timeline, oldest first. */
    #unread(): HeldEvent[] {
        const window = this.#window();
        const unread = window ? this.parts.unread.of(window.history).unread : [];

        return unread.filter((held) => held.scope === window?.scope && held.kind !== "other");
    }

    #room(): Room | null {
        return this.client.getRoom(this.roomId);
    }

    /** A room that is joined again has a new history. */
    #window(): TimelineWindow | undefined {
        const history = this.parts.histories.of(this.roomId);
        if (!history) this.#source = null;

        if (history && this.#source?.window.history !== history) {
            const window = new TimelineWindow(history, this.threadId, this.#scheduleUpdate);
            this.#source = { window, items: new TimelineItems(history, this.threadId, this.parts) };
            if (this.#isOpen) window.showEnd();
        }

        return this.#source?.window;
    }

    #whenKnown(): Promise<TimelineWindow> {
        return new Promise((resolve) => {
            const check = (): void => {
                const window = this.#window();
                if (!window) return;

                stop();
                resolve(window);
            };
            const stop = this.parts.histories.onChange(check);

            check();
        });
    }

    /** A link to an edit or a reaction leads to its message. */
    async #placeOf({ history }: TimelineWindow, eventId: string): Promise<MessagePlace | null> {
        const load = async (id: string): Promise<HeldEvent | undefined> =>
            history.held.find(id) ??
            history.fetch(id).catch((error: unknown) => (isRefusal(error) ? undefined : Promise.reject(error)));

        const linked = await load(eventId);
        const held = linked?.isAttachment ? await load(linked.relation!.target) : linked;

        return held ? { eventId: held.id, root: held.root } : null;
    }

    async #load(towards: Towards, load: (window: TimelineWindow) => Promise<void>): Promise<void> {
        const window = this.#window();
        const hasMore = (towards === "older" ? window?.stretch.before : window?.stretch.after) ?? null;
        if (!window || hasMore === null || this.#loading || Date.now() < this.#retryAt) return;

        await this.#request(towards, () => load(window));

        const trim = (): boolean => this.#isOpen && window.trim(towards === "older" ? "newer" : "older");
        setTimeout(() => trim() && this.#update(), TRIM_DELAY_MS);
    }

    async #request(towards: Towards, send: () => Promise<void>): Promise<void> {
        this.#loading = true;
        this.#scheduleUpdate();
        try {
            await send();
            this.#failed = null;
        } catch (error) {
            logFailure("timeline", error);
            // Avoids a loop of failing requests; the view tries again.
            this.#failed = towards;
            this.#retryAt = Date.now() + RETRY_MS;
        }

        this.#loading = false;
        this.#update();
    }

    /** For what all members do: reading, typing, reacting and joining. */
    #scheduleCrowdUpdate(): void {
        if (isLargeRoom(this.#room())) this.#scheduleSlowUpdate();
        else this.#scheduleUpdate();
    }

    #invalidateAll(): void {
        this.#source?.items.invalidateAll();
        this.#scheduleCrowdUpdate();
    }

    #update(): void {
        const room = this.#room();
        const window = this.#window();
        if (!room || !window || !this.#source) return this.set({ ...EMPTY, ...(room && roomFacts(room)) });

        if (this.#isOpen) this.#follow(window);

        const { events, isHoldingOlder } = window.visible();
        const { stretch, history } = window;
        const items = this.#source.items.of(events, stretch.events, stretch.after === null);
        const { target, isOpening, isSeeking } = this.#position;
        const rowOf = (id: string | null): string | null => id && firstRowFrom(events, items, id);

        this.set({
            ...roomFacts(room),
            ...this.#unreadIn(window),
            items,
            hasOlder: stretch.before !== null || isHoldingOlder,
            hasBeginning: stretch.before === null && !isHoldingOlder && events.length > 0,
            failed: this.#failed,
            hasNewer: stretch.after !== null,
            loading: this.#loading || isHoldingOlder,
            isOpening: isOpening || !this.#isOpen,
            isSeeking,
            isUnproven: history.hasUnproven,
            firstNew: rowOf(this.#place.firstNew),
            scrollTarget: target && { ...target, eventId: rowOf(target.eventId) ?? target.eventId },
        });
    }

    /** What a timeline on the screen does after each change. */
    #follow(window: TimelineWindow): void {
        const { history, scope } = window;
        this.#position.advance(window);

        const [first] = this.#unread();
        const opened = this.#position.target?.kind === "unread" ? this.#position.target.eventId : null;
        const isDistant = this.parts.unread.knowledgeOf(history, scope) === "beyond";
        if (!first) this.#place.isLineFixed = false;
        else if (!this.#place.isLineFixed && !this.#watched) this.#place.firstNew = isDistant ? opened : first.id;

        const head = history.beforeGap;
        if (head && head !== this.#filledGap && !this.#loading) {
            this.#filledGap = head;
            void this.#request("newer", () => window.fillGapAfter(head));
        }

        // A page that stays open for weeks must not keep all messages.
        if (this.#watched && window.stretch.after === null && !first) setTimeout(() => window.trim("older"), 0);
    }

    #unreadIn({
        history,
        scope,
    }: TimelineWindow): Pick<TimelineView, "unread" | "mentions" | "corrections" | "threads"> {
        const { counts, open, mentions, corrected } = this.parts.unread.of(history);
        const threads = scope === MAIN ? [...counts].filter(([root, count]) => root !== MAIN && count > 0) : [];

        return {
            unread: {
                count: counts.get(scope) ?? 0,
                isLowerBound: open.has(scope),
                isSkipped: !!this.#place.firstSkipped(this.#unread()),
            },
            mentions: mentions
                .filter(({ root }) => scope === MAIN || root === scope)
                .map(({ id, root }) => ({ eventId: id, root })),
            corrections: corrected.filter((id) => scope === MAIN || history.held.find(id)?.root === scope),
            threads: threads.map(([root, count]) => ({ root, count })),
        };
    }
}

function roomFacts(room: Room): Pick<TimelineView, "typing" | "isJoined" | "maySend" | "lifetime"> {
    const writing = room
        .getMembersWithMembership("join")
        .filter(({ typing, userId }) => typing && userId !== room.myUserId && !room.client.isUserIgnored(userId));

    return {
        typing: writing.map((member) => personOf(room, member.userId).name),
        isJoined: room.getMyMembership() === "join",
        maySend: room.maySendMessage(),
        lifetime: roomLifetime(room),
    };
}

/** The event with this id, or the next one if it turns out to have no row. Null if it is not shown. */
function firstRowFrom(events: readonly HeldEvent[], items: readonly TimelineItem[], id: string): string | null {
    const index = events.findIndex((held) => held.id === id);
    const shown = new Set(items.map((item) => item.eventId));

    return index === -1 ? null : (events.slice(index).find((held) => shown.has(held.id))?.id ?? null);
}

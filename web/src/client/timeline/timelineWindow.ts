/** The part of a room's or a thread's history that a timeline shows, and the requests that extend it. */
import { logged } from "../../model/failureLog.ts";
import type { Stretch, Stretches } from "../../model/history/stretches.ts";
import { MAIN } from "../../model/history/unread.ts";
import { isRefusal } from "../failures.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import { EVENTS_PER_PAGE, fetchContext, fetchThreadPage, type Page, type Towards } from "../history/pages.ts";
import { FULL_SIZE, inThread, type RoomHistory } from "../history/roomHistory.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

const MEMBER = "m.room.member";
const DECRYPTED_AT_ONCE = 30;
const GAP_PAGES_MAX = 10;

export interface Visible {
    events: readonly HeldEvent[];
    /** Older events are loaded, and appear when they are decrypted. */
    isHoldingOlder: boolean;
}

export class TimelineWindow {
    readonly scope: string;
    #skipsMembers = false;
    /** The first and the last event that were shown. */
    #range: readonly [HeldEvent, HeldEvent] | null = null;
    #isOpen = false;

    /** `onChange`: `visible` has more to show. */
    constructor(
        readonly history: RoomHistory,
        private readonly root: string | null,
        private readonly onChange: () => void,
    ) {
        this.scope = root ?? MAIN;
        if (root && !history.held.find(root)) history.fetch(root).catch(logged("timelineWindow"));
    }

    get stretch(): Stretch<HeldEvent> {
        return this.#stretches.shown;
    }

    /**
     * The events to show. They end at the nearest ones that are still being decrypted, so rows never appear between others.
     * Only one end changes with each call, because the list cannot keep its scroll position otherwise.
     */
    visible(): Visible {
        if (this.#isOpen) this.#stretches.show(this.stretch);

        const all = this.#inScope();
        const isReady = (held: HeldEvent | undefined): boolean => held !== undefined && !held.hidesRow;
        const [firstBefore, lastBefore] = this.#range?.map((held) => all.indexOf(held)) ?? [-1, -1];
        const anchor = [lastBefore!, firstBefore!, all.length - 1].find((index) => index >= 0) ?? 0;

        let [from, to] = [anchor, anchor];
        while (isReady(all[to])) to++;
        while (to > anchor && isReady(all[from - 1])) from--;
        this.#decrypt([...all.slice(Math.max(0, from - DECRYPTED_AT_ONCE), to + DECRYPTED_AT_ONCE)]);

        if (firstBefore! > from && lastBefore !== -1 && to - 1 !== lastBefore) {
            from = firstBefore!;
            this.onChange();
        }
        if (to > from) this.#range = [all[from]!, all[to - 1]!];

        return { events: all.slice(from, to), isHoldingOlder: from > 0 || (to === from && all.length > 0) };
    }

    /** Shows the newest events. From now on, a gap after them does not take them away. */
    showEnd(): void {
        if (this.stretch.after !== null || !this.#isOpen) this.#range = null;
        this.#isOpen = true;
        this.#stretches.show(this.#stretches.live);
    }

    /** Shows the stretch with this event, and loads it if necessary. Returns false if the server does not have it. */
    async showAround(id: string, isCurrent: () => boolean): Promise<boolean> {
        const has = ({ events, before }: Stretch<HeldEvent>): boolean =>
            id === this.root ? before === null : events.some((held) => held.id === id);
        const wasShown = has(this.stretch);

        // Other stretches may have missed edits and deletions, so they only serve without a server.
        if (!wasShown && !has(this.#stretches.live)) {
            await this.#loadAround(id).catch((error: unknown) => {
                if (!isRefusal(error) && !this.#stretches.all.some(has)) throw error;
            });
        }

        const found = [this.#stretches.live, ...this.#stretches.all].find(has);
        if (!isCurrent() || !found) return false;
        this.#stretches.show(found);

        const all = this.#inScope();
        const [first = -1, last = -1] = this.#range?.map((held) => all.indexOf(held)) ?? [];
        const at = all.findIndex((held) => held.id === id);
        if (at !== -1 && (first === -1 || at < first || at > last)) this.#range = [all[at]!, all[at]!];
        this.#isOpen = true;

        return true;
    }

    hide(): void {
        this.#isOpen = false;
        this.#stretches.hide();
    }

    close(): void {
        this.hide();
        if (this.root) this.history.closeThread(this.root);
    }

    /** Unloads events that are far from the visible part. Returns true if there were any. */
    trim(end: Towards): boolean {
        return this.#stretches.trim(end, FULL_SIZE);
    }

    async loadOlder(): Promise<void> {
        await this.#loadBefore(this.#stretches, this.stretch);
    }

    /** Returns false if the server has nothing newer, although no sync has come that far yet. */
    async loadNewer(): Promise<boolean> {
        const stretches = this.#stretches;
        const from = this.stretch.after;
        const liveBefore = stretches.live.before;
        if (from === null) return true;

        const page = await this.#fetch(from, "newer");
        const events = this.#adopt(page);

        // At the server's end, the page has passed everything that a sync had delivered before the request.
        const isOmitted = (held: HeldEvent): boolean => this.#mayBeOmitted(held);
        const reachesLive = stretches.live.before === liveBefore && stretches.live.events.every(isOmitted);
        stretches.addNewer(from, events, page.next ?? (reachesLive ? liveBefore : null) ?? from);
        if (page.next === null && reachesLive && liveBefore === null) stretches.show(stretches.live);

        return this.stretch.after !== from;
    }

    /** Loads the room back to an event, because the gap after it may have edits and deletions of what is on the screen. */
    async fillGapAfter(head: HeldEvent): Promise<void> {
        for (let pages = 0; pages < GAP_PAGES_MAX; pages++) {
            const { timeline } = this.history;
            if (timeline.live.before === null || timeline.live.events.includes(head)) return;

            const from = timeline.live.before;
            const page = await this.history.fetchPage(from, "older", []);
            this.history.addOlder(this.#sharing(timeline, page), from, this.history.adopt(page), page);
        }
    }

    get #stretches(): Stretches<HeldEvent> {
        return this.root ? this.history.threadOf(this.root) : this.history.timeline;
    }

    /** A thread's first message stands above it, once nothing is missing in between. */
    #inScope(): HeldEvent[] {
        const { events, before } = this.stretch;
        const root = this.root && before === null ? this.history.held.find(this.root) : undefined;

        return [...(root ? [root] : []), ...events.filter((held) => held.scope === this.scope)];
    }

    /** A page need not have this event, so the two cannot be joined by it. */
    #mayBeOmitted({ event, isAttachment }: HeldEvent): boolean {
        if (event.isState()) return this.#skipsMembers && event.getType() === MEMBER;
        if (this.root && (isAttachment || event.isRedacted())) return true;

        return this.history.room.client.isUserIgnored(event.getSender() ?? "");
    }

    #decrypt(events: readonly HeldEvent[]): void {
        for (const held of events)
            if (held.isUndecrypted) void this.history.room.client.decryptEventIfNeeded(held.event);
    }

    async #loadBefore(stretches: Stretches<HeldEvent>, { before: from }: Stretch<HeldEvent>): Promise<void> {
        if (from === null) return;

        const page = await this.#fetch(from, "older");
        this.history.addOlder(this.#sharing(stretches, page), from, this.#adopt(page), page);
    }

    /** A whole page of a small room saves the search for unread messages a request. */
    #sharing(stretches: Stretches<HeldEvent>, page: Page): Stretches<HeldEvent>[] {
        const isWhole = stretches === this.history.timeline && !isLargeRoom(this.history.room) && !page.isFiltered;

        return isWhole ? [stretches, this.history.news] : [stretches];
    }

    async #loadAround(id: string): Promise<void> {
        const { client, roomId } = this.history.room;
        const stretches = this.#stretches;
        const context = await fetchContext(client, roomId, id, this.root ? 0 : EVENTS_PER_PAGE);
        const events = this.history.adopt(context);
        const isBeginning = id === this.root || events[0]?.event.getType() === "m.room.create";

        stretches.addDetached(events, isBeginning ? null : context.before, context.after);
    }

    #adopt(page: Page): HeldEvent[] {
        const events = this.history.adopt(page);

        return this.root ? inThread(events, this.root) : events;
    }

    async #fetch(from: string, towards: Towards): Promise<Page> {
        const { room } = this.history;

        // The room's pages have the replies too. They serve without a server, and if the first message is hidden.
        if (this.root) {
            const page = fetchThreadPage(room.client, room.roomId, this.root, from, towards);

            return page.catch(() => this.history.fetchPage(from, towards, []));
        }

        // After a page that is mostly joins, a large room skips the others, or each reader would load all of them.
        const page = await this.history.fetchPage(from, towards, this.#skipsMembers ? [MEMBER] : []);
        const members = page.events.filter((event) => event?.type === MEMBER);
        this.#skipsMembers ||= members.length > EVENTS_PER_PAGE / 2 && isLargeRoom(room);

        return page;
    }
}

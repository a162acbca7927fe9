/**
 * Makes the counts true: loads the history of each room back to the person's read marks, and decrypts what is unread.
 *
 * A room whose marks are among its latest events costs no request. The others take turns, the most recently active first,
 * and the one that the person opens at once. The search ends at the budget below, and the count is then a lower bound.
 */
import { ClientEvent, SyncState, type MatrixClient } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";
import { EVERYWHERE, MAIN, type Tally } from "../../model/history/unread.ts";
import { debounceOnce } from "../../model/store.ts";
import { unconfirmedCritical } from "../events/priority.ts";
import { isRefusal } from "../failures.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { yieldToBrowser } from "../sdk/syncChunks.ts";
import { CROWD_TYPES, type HeldEvent } from "./heldEvent.ts";
import type { Histories } from "./histories.ts";
import { EVENTS_PER_PAGE, fetchContext, fetchOwnReactions } from "./pages.ts";
import type { RoomHistory } from "./roomHistory.ts";

/** The budget of one room. */
export const LOOK_BACK_EVENTS = 1_000;
const PAGES_MAX = LOOK_BACK_EVENTS / EVENTS_PER_PAGE;
/** The budget of all rooms together. Beyond it, a room is searched when it is opened. */
const HELD_MAX = 50_000;

const ROOMS_AT_ONCE = 2;
const DECRYPTED_AT_ONCE = 10;
const START_DELAY_MS = 100;
/** The search begins after the first response of the server, or after this time without one. */
const FIRST_SYNC_WAIT_MS = 3_000;
const RETRY_MS = 5_000;

export type Search = "searching" | "failed" | "spent";

interface Progress {
    /** The gap that is being filled. Each has its own budget. */
    gap: number;
    pages: number;
    hasFailed: boolean;
    /** Marks and events that were requested, with or without success. */
    asked: Set<string>;
}

export class LookBack {
    /** Called for a room that needed requests, when it has nothing left to search. */
    onSettled: (history: RoomHistory) => void = () => {};
    /** The list of mentions wants to keep these rooms' older events. */
    readonly deepened = new WeakSet<RoomHistory>();
    readonly #progress = new WeakMap<RoomHistory, Progress>();
    readonly #waiting = new Set<RoomHistory>();
    readonly #running = new Set<RoomHistory>();
    readonly #opened = new WeakSet<RoomHistory>();
    readonly #attempted = new WeakSet<HeldEvent>();
    readonly #startSoon = debounceOnce(() => this.#start(), START_DELAY_MS);
    #hasBegun = false;
    #isFull = false;

    constructor(
        private readonly client: MatrixClient,
        private readonly histories: Histories,
        private readonly tallyOf: (history: RoomHistory) => Tally<HeldEvent>,
    ) {
        const begin = (): void => {
            this.#hasBegun = true;
            this.#startSoon();
        };

        histories.onChange((roomId) => {
            const history = histories.of(roomId);
            if (!history) return;

            this.#waiting.add(history);
            this.#startSoon();
        });
        client.on(ClientEvent.Sync, (state, before) => {
            if (state === SyncState.Syncing) begin();
            else if (before === null) setTimeout(begin, FIRST_SYNC_WAIT_MS);
        });
    }

    /** Only meaningful for a room whose tally needs older events. */
    stateOf(history: RoomHistory): Search {
        const { pages, hasFailed } = this.#progressOf(history);
        const { events } = history.news.live;
        const isOrdinary = ({ event }: HeldEvent): boolean => !CROWD_TYPES.includes(event.getWireType());

        if (pages >= PAGES_MAX) return "spent";
        if (events.length >= LOOK_BACK_EVENTS && events.filter(isOrdinary).length >= LOOK_BACK_EVENTS) return "spent";

        return hasFailed || (this.#isFull && !this.#opened.has(history)) ? "failed" : "searching";
    }

    /** The person has opened this room. */
    hurry(history: RoomHistory): void {
        this.#opened.add(history);
        if (!this.#running.has(history) && !this.#progressOf(history).hasFailed) void this.#run(history);
    }

    /** Loads one more page for `news`. */
    async loadOlder(history: RoomHistory): Promise<HeldEvent[]> {
        const from = history.news.live.before;
        if (from === null) return [];

        const isLarge = isLargeRoom(history.room);
        const page = await history.fetchPage(from, "older", isLarge ? CROWD_TYPES : []);
        const known = new Set(history.news.all.flatMap(({ events }) => events));
        const events = history.adopt(page);
        history.addOlder(isLarge ? [history.news] : [history.news, history.timeline], from, events, page);

        return events.filter((held) => !known.has(held));
    }

    /** Decrypts in small steps, so that the page stays responsive. Returns false if there was nothing to do. */
    async decrypt(events: readonly HeldEvent[]): Promise<boolean> {
        const left = events.filter((held) => held.isUndecrypted && !this.#attempted.has(held));

        for (let at = 0; at < left.length && this.client.clientRunning; at += DECRYPTED_AT_ONCE) {
            const step = left.slice(at, at + DECRYPTED_AT_ONCE);
            await Promise.all(step.map(({ event }) => this.client.decryptEventIfNeeded(event)));
            for (const held of step) this.#attempted.add(held);
            await yieldToBrowser();
        }

        return left.length > 0;
    }

    #progressOf(history: RoomHistory): Progress {
        const known = this.#progress.get(history);
        if (known?.gap === history.gaps) return known;

        const progress = { gap: history.gaps, pages: 0, hasFailed: false, asked: new Set<string>() };
        this.#progress.set(history, progress);

        return progress;
    }

    #start(): void {
        if (!this.#hasBegun || !this.client.clientRunning || this.#running.size >= ROOMS_AT_ONCE) return;

        const lastAt = (history: RoomHistory): number => history.news.live.events.at(-1)?.at ?? 0;
        this.#isFull = this.histories.all.reduce((sum, history) => sum + history.held.size, 0) > HELD_MAX;

        for (const history of [...this.#waiting].sort((one, other) => lastAt(other) - lastAt(one))) {
            if (this.#running.has(history)) continue;

            if (!this.#nextStep(history)) this.#finish(history);
            else if (this.#running.size < ROOMS_AT_ONCE) void this.#run(history).then(() => this.#start());
            else return;
        }
    }

    async #run(history: RoomHistory): Promise<void> {
        this.#running.add(history);
        try {
            for (let step = this.#nextStep(history); step && this.client.clientRunning; step = this.#nextStep(history))
                await step();
        } catch (error) {
            this.#onFailure(history, error);
        }

        this.#running.delete(history);
        this.#finish(history);
        if (this.#waiting.size > 0) this.#startSoon();
    }

    #finish(history: RoomHistory): void {
        const progress = this.#progressOf(history);
        const { needsOlder, depth } = this.tallyOf(history);
        this.#waiting.delete(history);

        if (progress.pages > 0) this.onSettled(history);
        if (!needsOlder) progress.pages = 0;
        history.shrink(this.deepened.has(history) ? Infinity : depth);
    }

    #onFailure(history: RoomHistory, error: unknown): void {
        const progress = this.#progressOf(history);
        logFailure("lookBack", error);

        if (isRefusal(error)) progress.pages = PAGES_MAX;
        else progress.hasFailed = true;
        history.onChange("events");

        // At different times for all who have lost the server together.
        const retry = (): void => {
            progress.hasFailed = false;
            this.#waiting.add(history);
            this.#start();
        };
        setTimeout(retry, RETRY_MS * (1 + Math.random()));
    }

    /** Null if the room needs nothing at the moment. */
    #nextStep(history: RoomHistory): (() => Promise<unknown>) | null {
        if (this.histories.of(history.room.roomId) !== history) return null;

        const progress = this.#progressOf(history);
        const { unread, open, needsOlder } = this.tallyOf(history);
        const maySearch = this.stateOf(history) === "searching";

        const hidden = maySearch && open.has(MAIN) && progress.pages > 0 ? hiddenMark(history, progress) : undefined;
        if (hidden) return () => this.#locate(history, hidden, progress);
        if (maySearch && needsOlder) return () => this.#search(history, progress);

        // An edit can add a mention.
        const edits = history.news.live.events.filter((held) => held.relation?.type === "m.replace" && !held.isOwn);
        const encrypted = [...unread, ...edits].filter((held) => held.isUndecrypted && !this.#attempted.has(held));
        if (encrypted.length > 0) return () => this.decrypt(encrypted);

        if (progress.hasFailed) return null;

        const critical = unprovenCritical(history);
        if (critical && !progress.asked.has(critical)) return () => this.#findConfirmation(history, critical, progress);

        const isMissing = (id: string | null): boolean => !!id && !history.held.find(id) && !progress.asked.has(id);
        const edited = unread.map(({ mention, corrects }) => mention ?? corrects).find(isMissing);

        return edited ? () => this.#ask(progress, edited, () => history.fetch(edited)) : null;
    }

    async #search(history: RoomHistory, progress: Progress): Promise<void> {
        const found = await this.loadOlder(history);

        progress.pages += 1;
        history.onChange("events");

        const unread = new Set(this.tallyOf(history).unread);
        this.histories.reportArrival(
            history,
            found.filter((held) => unread.has(held)),
            "gap",
        );
    }

    /** Pages omit some events, so a mark on one of those is moved to the nearest event before it that they have. */
    async #locate(history: RoomHistory, eventId: string, progress: Progress): Promise<void> {
        const omitted = isLargeRoom(history.room) ? CROWD_TYPES : [];

        await this.#ask(progress, eventId, async () => {
            const { events, before } = await fetchContext(this.client, history.room.roomId, eventId, 0);
            const { type = "", sender = "" } = events[0] ?? {};
            if (!omitted.includes(type) && !this.client.isUserIgnored(sender)) return;

            for (let from = before, pages = 0; from !== null && pages < PAGES_MAX; pages++) {
                const page = await history.fetchPage(from, "older", omitted);
                const nearest = page.events.at(-1)?.event_id;
                if (nearest) return history.receipts.addAlias(eventId, nearest);
                from = page.next;
            }
        });
        history.onChange("events");
    }

    async #findConfirmation(history: RoomHistory, eventId: string, progress: Progress): Promise<void> {
        await this.#ask(progress, eventId, async () => {
            history.held.adopt(await fetchOwnReactions(this.client, history.room.roomId, eventId, PAGES_MAX));
        });
        history.onChange("events");
    }

    /** Makes a request once. It is repeated if the server does not answer, but not if it refuses. */
    async #ask(progress: Progress, id: string, send: () => Promise<unknown>): Promise<void> {
        await send().catch((error: unknown) => {
            if (!isRefusal(error)) throw error;
        });
        progress.asked.add(id);
    }
}

/** A mark that the search may have passed without finding its event. */
function hiddenMark(history: RoomHistory, progress: Progress): string | undefined {
    const { room, news, receipts } = history;
    if (!isLargeRoom(room) && room.client.getIgnoredUsers().length === 0) return undefined;

    const oldestAt = news.live.events[0]?.at ?? Infinity;
    const marks = receipts.own.filter(({ scope, at }) => [MAIN, EVERYWHERE].includes(scope) && at >= oldestAt);

    return marks.find(({ eventId }) => !progress.asked.has(eventId))?.eventId;
}

/** A critical message whose confirmation, a reaction, the pages of a large room may have omitted. */
function unprovenCritical({ room, news, timeline, held }: RoomHistory): string | undefined {
    const id = isLargeRoom(room) ? unconfirmedCritical(room, news.live.events, held.reactions)?.eventId : undefined;

    return timeline.live.events.some((event) => event.id === id) ? undefined : id;
}

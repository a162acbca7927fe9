/**
 * What the client has of one room: its events, the stretches that they form, and the receipts.
 *
 * The same events are arranged several times. `timeline` is what the room shows, `threadOf` what a thread shows, and `news`
 * is searched for unread messages. In a small room, `news` and `timeline` share their requests. In a large one, the pages
 * for `news` omit what a crowd causes, so that no reader has to load an event of every other reader.
 */
import type { IEvent, Room } from "matrix-js-sdk";
import type { LivePart as StoredPart } from "../../continuity/history/history.ts";
import { logged } from "../../model/failureLog.ts";
import { Receipts } from "../../model/history/receipts.ts";
import { Stretches, type LivePart, type SizeLimit } from "../../model/history/stretches.ts";
import { MAIN, type ServerCounts } from "../../model/history/unread.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { isRefusal } from "../failures.ts";
import type { RoomPart, SyncPart } from "../sdk/syncParts.ts";
import { awaitsServer } from "../events/presentForm.ts";
import { isMinor } from "../events/latestEvents.ts";
import type { HeldEvent } from "./heldEvent.ts";
import { HeldEvents } from "./heldEvents.ts";
import { fetchEvent, fetchRoomPage, type Page, type Towards } from "./pages.ts";

/** Minor events take hardly any rows, and those of a crowd must not push their message out. */
const MINOR_WEIGHT = 1 / 16;
const weightOf = ({ event }: HeldEvent): number => (isMinor(event) ? MINOR_WEIGHT : 1);

/** For a stretch on the screen, or one with unread messages. About 30 events are visible at once. */
export const FULL_SIZE: SizeLimit<HeldEvent> = { max: 1_400, kept: 1_000, weightOf };
const IDLE_SIZE: SizeLimit<HeldEvent> = { max: 300, kept: 100, weightOf };
/** Events outside of all stretches are forgotten when there are this many. */
const LOOSE_MAX = 500;

/** `crowd`: only what every member does, such as reading, reacting and joining. `events`: anything else. */
export type Change = "events" | "crowd";

export class RoomHistory {
    readonly held: HeldEvents;
    readonly receipts: Receipts;
    timeline: Stretches<HeldEvent>;
    news: Stretches<HeldEvent>;
    serverCounts: ServerCounts = { scopes: new Map(), mentions: 0 };
    /** Counts the gaps that syncs have left. */
    gaps = 0;
    /** The last event before the latest of them. */
    beforeGap: HeldEvent | undefined;
    /** The ids of messages that stay loaded, by who shows them outside of a timeline. */
    readonly retained = new Map<object, string>();
    /** The ids of events that the server does not have, or hides from this user. */
    readonly unavailable = new Set<string>();
    readonly #threads = new Map<string, Stretches<HeldEvent>>();
    /** The newest event of each page that may lack events, with the token after it. */
    readonly #unproven = new Map<string, string>();
    readonly #requests = new Map<string, Promise<unknown>>();
    /** The messages whose present form only the server knows, and whether the last request for them has failed. */
    readonly #doubted = new Map<string, boolean>();
    #sweepAt = LOOSE_MAX;

    constructor(
        readonly room: Room,
        before: string | null,
        readonly onChange: (change: Change) => void,
        private readonly report: (change: MessageChange) => void,
    ) {
        this.held = new HeldEvents(room, {
            onChange: () => onChange("events"),
            onEditLost: (id) => void (this.#doubted.has(id) || this.#askAbout(id)),
            report,
        });
        this.receipts = new Receipts(room.myUserId);
        this.timeline = new Stretches(before);
        this.news = new Stretches(before);
    }

    /** Some history comes from this device, which cannot prove that it is complete. */
    get hasUnproven(): boolean {
        return this.#unproven.size > 0;
    }

    /** Returns the new events, and what the device stores of them. `isFirst`: the history was made for this part. */
    addSync(part: RoomPart, sync: SyncPart, isFirst: boolean): { added: HeldEvent[]; stored: StoredPart } {
        const raws = part.timeline?.events ?? [];
        this.#addChangesInGap(part, sync);

        const wasLive = new Set(this.news.live.events);
        const events = this.held.adopt(raws, true);
        for (const { id, corrects } of this.unavailable.size > 0 ? events : []) {
            this.unavailable.delete(id);
            if (corrects !== null && this.unavailable.has(corrects)) this.#noteUnavailable(corrects);
        }
        const token = part.timeline?.prev_batch ?? null;

        const gapFrom = part.timeline?.limited && !isFirst ? (sync.since ?? sync.next) : null;
        const live = { events, before: token ?? sync.next, gapFrom };
        if (events.length > 0 || gapFrom !== null) this.#addLive(live);

        const counts = JSON.stringify([...this.serverCounts.scopes]);
        if (part.unread_notifications) this.serverCounts = serverCountsOf(part);
        const receipts = (part.ephemeral?.events ?? []).filter((event) => event?.type === "m.receipt");
        const hasOwnMark = receipts.map(({ content }) => this.receipts.add(content)).includes(true);

        const hasNews =
            gapFrom !== null || hasOwnMark || isFirst || events.some((held) => held.isOwn || !held.isOmittedFromNews);
        if (hasNews || counts !== JSON.stringify([...this.serverCounts.scopes])) this.onChange("events");
        else if (events.length + receipts.length > 0) this.onChange("crowd");

        const all = this.timeline.live.events;
        const previous = events[0] ? (all[all.lastIndexOf(events[0]) - 1]?.id ?? null) : null;

        return { added: events.filter((held) => !wasLive.has(held)), stored: { events: raws, token, previous } };
    }

    /** The stretches of a thread. Syncs continue them until `closeThread`. */
    threadOf(root: string): Stretches<HeldEvent> {
        const { events, before } = this.timeline.live;
        const start = events.some(({ id }) => id === root) ? null : before;
        const thread = this.#threads.get(root) ?? new Stretches(start, inThread(events, root));

        this.#threads.set(root, thread);

        return thread;
    }

    closeThread(root: string): void {
        this.#threads.delete(root);
    }

    /** Loads a page of the room. Callers that ask for the same one share the request. */
    fetchPage(from: string, towards: Towards, omittedTypes: readonly string[]): Promise<Page> {
        const { client, roomId } = this.room;

        return this.#once(`${from} ${towards} ${omittedTypes}`, () =>
            fetchRoomPage(client, roomId, from, towards, omittedTypes),
        );
    }

    /** Loads an event that need not be in any stretch, or its current form. */
    async fetch(id: string): Promise<HeldEvent | undefined> {
        const raw = await this.#once(id, () => fetchEvent(this.room.client, this.room.roomId, id)).catch(
            (error: unknown) => {
                if (isRefusal(error)) this.#noteUnavailable(id);
                throw error;
            },
        );
        const held = this.held.adoptCurrent(raw);

        if (held) await this.room.client.decryptEventIfNeeded(held.event);
        this.onChange("events");

        return held;
    }

    adopt({ events, members }: { events: Partial<IEvent>[]; members: Partial<IEvent>[] }): HeldEvent[] {
        const map = this.room.client.getEventMapper();
        if (members.length > 0) this.room.currentState.setUnknownStateEvents(members.map((one) => map(one)));

        return this.held.adopt(events);
    }

    /** Adds a page of older events to some of this room's stretches. */
    addOlder(targets: readonly Stretches<HeldEvent>[], from: string, events: HeldEvent[], page: Page): void {
        const isBeginning = events[0]?.event.getType() === "m.room.create";
        for (const stretches of targets) stretches.addOlder(from, events, isBeginning ? null : page.next);

        if (page.isUnproven && events.length > 0) this.#unproven.set(events.at(-1)!.id, from);
        this.onChange("events");
    }

    /** Call this when the server answers again, so that it is asked for what this device could not prove. */
    forgetUnproven(): void {
        for (const [id, token] of this.#unproven) {
            this.timeline.forgetUpTo(id, token);
            this.news.forgetUpTo(id, token);
        }

        this.#unproven.clear();
        this.#threads.clear();
        this.gaps += 1;
        this.onChange("events");
    }

    /** Call this when the server has answered a sync. */
    askAgain(): void {
        for (const [id, hasFailed] of this.#doubted) if (hasFailed) void this.#askAbout(id);
    }

    /** Forgets all stretches, because the server has omitted events that the person wants to see now. */
    restartAt(token: string): void {
        this.timeline = new Stretches(token);
        this.news = new Stretches(token);
        this.#threads.clear();
        this.gaps += 1;
        this.onChange("events");
    }

    /** Limits the memory. `depth`: this many of the latest events are wanted. */
    shrink(depth: number): void {
        const limit = depth > IDLE_SIZE.kept ? FULL_SIZE : IDLE_SIZE;
        const all = [this.timeline, this.news, ...this.#threads.values()];
        for (const stretches of all) stretches.trimHidden(limit);
        if (this.held.size < this.#sweepAt) return;

        const kept = new Set(all.flatMap((stretches) => stretches.all.flatMap(({ events }) => events)));
        const related = [...kept].map(({ relation }) => relation?.target ?? "");
        const targets = [...this.#threads.keys(), ...this.retained.values(), ...related];
        this.held.keepOnly(new Set([...kept, ...targets.flatMap((id) => this.held.find(id) ?? [])]));
        this.#sweepAt = this.held.size + LOOSE_MAX;
    }

    async #askAbout(id: string): Promise<void> {
        this.#doubted.set(id, false);
        await this.fetch(id).catch(logged("roomHistory"));

        const held = this.held.find(id);
        if (held && awaitsServer(held.event) && !this.unavailable.has(id)) this.#doubted.set(id, true);
        else this.#doubted.delete(id);
    }

    /** They belong to no stretch until the gap is filled, but change their messages at once. */
    #addChangesInGap({ "io.alphorn.changes": changes }: RoomPart, sync: SyncPart): void {
        if (changes?.limited) {
            this.held.keepOnly(new Set());
            this.restartAt(sync.since ?? sync.next);
            this.report({ kind: "missed", roomId: this.room.roomId });
        }
        if (Array.isArray(changes?.events)) this.held.adopt(changes.events);
    }

    /** Nobody can be led to such a message, so its edits are no news. */
    #noteUnavailable(id: string): void {
        if (this.unavailable.size >= LOOSE_MAX) this.unavailable.clear();
        this.unavailable.add(id);

        for (const edit of this.held.editsOf(id)) edit.isSeen = true;
        this.onChange("events");
    }

    #addLive(part: LivePart<HeldEvent>): void {
        const head = this.timeline.live.events.at(-1);

        if (this.timeline.addLive(part)) this.beforeGap = head;
        if (this.news.addLive(part)) this.gaps += 1;

        for (const [root, thread] of this.#threads) thread.addLive({ ...part, events: inThread(part.events, root) });
    }

    #once<T>(key: string, send: () => Promise<T>): Promise<T> {
        const running = this.#requests.get(key) ?? send().finally(() => this.#requests.delete(key));

        this.#requests.set(key, running);

        return running as Promise<T>;
    }
}

export function inThread(events: readonly HeldEvent[], root: string): HeldEvent[] {
    return events.filter((held) => held.scope === root);
}

function serverCountsOf(part: RoomPart): ServerCounts {
    const all = Object.entries({ ...part.unread_thread_notifications, [MAIN]: part.unread_notifications });
    const counted = all.filter(([, counts]) => (counts?.notification_count ?? 0) > 0);

    return {
        scopes: new Map(counted.map(([scope, counts]) => [scope, counts!.notification_count!])),
        mentions: all.reduce((sum, [, counts]) => sum + (counts?.highlight_count ?? 0), 0),
    };
}

/** The loaded part of a room's history: pages from the server, and the live timeline of the SDK. */
import { Direction, Method, type IEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { networkFetch } from "../network.ts";
import { logged } from "../../model/failureLog.ts";
import { isMinor } from "../events/latestEvents.ts";
import { without } from "../events/historyPages.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

/** Consecutive events without gaps. The tokens continue at both ends. */
interface Page {
    events: MatrixEvent[];
    /** Null at the beginning of the room, and undefined if the server has to be asked for it. */
    older: string | null | undefined;
    newer: string | null;
}

/** The events of a timeline. */
export interface TimelineSource {
    events(): readonly MatrixEvent[];
    readonly hasOlder: boolean;
    /** The list ends before the newest message of the room. */
    readonly hasNewer: boolean;
    loadOlder(): Promise<void>;
    loadNewer(): Promise<void>;
    /** Unloads events that are far from the visible part. Returns true if there were any. */
    trim(end: "older" | "newer"): boolean;
    find(eventId: string): MatrixEvent | undefined;
}

const EVENTS_PER_PAGE = 100;
/** The maximum number of loaded events. About 30 are visible at once. */
export const EVENTS_MAX = 900;
const EVENTS_AFTER_TRIM = 600;
/** Minor events take hardly any rows, and those of a crowd must not push their message out. */
const MINOR_WEIGHT = 1 / 16;

export class RoomWindow implements TimelineSource {
    #pages: Page[] = [];
    /** The live timeline continues the last page. */
    #reachesLive = true;
    /** The first event of the room, if it is in the live timeline. */
    #firstEventId: string | null = null;
    #skipsMembers = false;

    constructor(
        private readonly client: MatrixClient,
        private readonly roomId: string,
    ) {}

    get hasOlder(): boolean {
        const page = this.#pages[0];
        if (page) return page.older !== null;
        const live = this.#live();
        if (!live || live.getPaginationToken(Direction.Backward) !== null) return live !== undefined;
        return this.#continuesBefore(live.getEvents());
    }

    /** A stored timeline may have no token at its beginning. */
    #continuesBefore(events: readonly MatrixEvent[]): boolean {
        const first = firstOf(events);
        return first !== undefined && first.getType() !== "m.room.create" && first.getId() !== this.#firstEventId;
    }

    get hasNewer(): boolean {
        return !this.#reachesLive;
    }

    events(): readonly MatrixEvent[] {
        const live = this.#reachesLive ? (this.#live()?.getEvents() ?? []) : [];
        if (this.#pages.length === 0) return live;
        const known = new Set(live.map((event) => event.getId()));
        return [...this.#pages.flatMap((page) => page.events.filter((event) => !known.has(event.getId()))), ...live];
    }

    find(eventId: string): MatrixEvent | undefined {
        for (const page of this.#pages) {
            const found = page.events.find((event) => event.getId() === eventId);
            if (found) return found;
        }
        return this.#room()?.findEventById(eventId);
    }

    async loadOlder(): Promise<void> {
        const first = this.#pages[0];
        const live = this.#live();
        if (first && first.older === undefined) first.older = await this.#tokenBefore(firstOf(first.events)!);
        const token = first ? first.older : await this.#liveToken();
        if (!token) return;
        const answer = await this.#fetchPage(token, Direction.Backward);
        // The live timeline may have been reset in the meantime: then these events do not continue it.
        if (this.#pages[0] !== first || (!first && this.#live() !== live)) return;
        const events = this.#toEvents(answer.chunk, answer.state).reverse();
        // An empty page need not be the last one.
        this.#pages.unshift({ events, older: answer.end && answer.end !== token ? answer.end : null, newer: token });
    }

    async loadNewer(): Promise<void> {
        const last = this.#pages.at(-1);
        if (this.#reachesLive || !last) return;
        if (last.newer === null) {
            this.#reachesLive = true;
            return;
        }
        const answer = await this.#fetchPage(last.newer, Direction.Forward);
        if (this.#pages.at(-1) !== last) return;
        const live = new Set(
            this.#live()
                ?.getEvents()
                .map((event) => event.getId()),
        );
        const events = this.#toEvents(answer.chunk, answer.state);
        const end = !answer.end || answer.end === last.newer;
        this.#pages.push({ events, older: last.newer, newer: end ? null : answer.end! });
        if (end || events.some((event) => live.has(event.getId()))) this.#reachesLive = true;
    }

    /** Loads the events around this one. Returns false if the server does not know it. */
    async jumpTo(eventId: string): Promise<boolean> {
        const path = `/_matrix/client/v3/rooms/${encodeURIComponent(this.roomId)}/context/${encodeURIComponent(eventId)}?limit=${EVENTS_PER_PAGE}&filter=${encodeURIComponent('{"lazy_load_members":true}')}`;
        const response = await networkFetch(this.client.baseUrl + path, {
            headers: { Authorization: `Bearer ${this.client.getAccessToken()}` },
        });
        if (response.status === 404 || response.status === 403) return false;
        if (!response.ok) throw new TypeError(`no answer: ${response.status}`);
        const answer = (await response.json()) as ContextResponse;
        if (!answer.event) return false;
        const raw = [...(answer.events_before ?? []).toReversed(), answer.event, ...(answer.events_after ?? [])];
        const events = this.#toEvents(raw, answer.state ?? []);
        this.#pages = [{ events, older: answer.start ?? null, newer: answer.end ?? null }];
        const live = new Set(
            this.#live()
                ?.getEvents()
                .map((event) => event.getId()),
        );
        this.#reachesLive = answer.end === undefined || events.some((event) => live.has(event.getId()));
        return true;
    }

    /** Returns to the live timeline, and unloads all pages. */
    jumpToEnd(): void {
        this.#pages = [];
        this.#reachesLive = true;
    }

    /** The SDK has reset the live timeline because of a gap: the previous events become a page. */
    onLiveReset(before: readonly MatrixEvent[], back: string | null, forward: string | null, keep: boolean): void {
        if (!keep || !this.#reachesLive || forward === null) {
            if (!keep) this.jumpToEnd();
            return;
        }
        const known = new Set(this.#pages.flatMap((page) => page.events));
        const events = before.filter((event) => !known.has(event));
        const older = back ?? (this.#continuesBefore(events) ? undefined : null);
        this.#pages.push({ events, older, newer: forward });
        this.#reachesLive = false;
    }

    trim(end: "older" | "newer"): boolean {
        const count = this.#pages.reduce((sum, page) => sum + weightOf(page), 0);
        if (count <= EVENTS_MAX) return false;
        let held = count;
        while (held > EVENTS_AFTER_TRIM && this.#pages.length > 1) {
            const page = end === "older" ? this.#pages.shift()! : this.#pages.pop()!;
            held -= weightOf(page);
            if (end === "newer") this.#reachesLive = false;
        }
        return held < count;
    }

    /** After a page that is mostly joins, a large room skips the others, or each reader would load all of them. */
    async #fetchPage(from: string, direction: Direction): ReturnType<MatrixClient["createMessagesRequest"]> {
        const filter = this.#skipsMembers ? without(["m.room.member"]) : undefined;
        const page = await this.client.createMessagesRequest(this.roomId, from, EVENTS_PER_PAGE, direction, filter);

        const members = page.chunk.filter((event) => event?.type === "m.room.member");
        this.#skipsMembers ||= members.length > EVENTS_PER_PAGE / 2 && isLargeRoom(this.#room());

        return page;
    }

    /** The token at which the live timeline begins, from the server if necessary. */
    async #liveToken(): Promise<string | null> {
        const live = this.#live();
        const known = live?.getPaginationToken(Direction.Backward) ?? null;
        const first = live && firstOf(live.getEvents());
        if (known !== null || !live || !first || !this.hasOlder) return known;
        const start = await this.#tokenBefore(first);
        if (this.#live() !== live) return null;
        if (start === null) this.#firstEventId = first.getId()!;
        live.setPaginationToken(start, Direction.Backward);
        return start;
    }

    async #tokenBefore(event: MatrixEvent): Promise<string | null> {
        const path = `/rooms/${encodeURIComponent(this.roomId)}/context/${encodeURIComponent(event.getId()!)}`;
        const { start } = await this.client.http.authedRequest<{ start?: string }>(Method.Get, path, { limit: "0" });
        return start ?? null;
    }

    #room(): Room | null {
        return this.client.getRoom(this.roomId);
    }

    #live() {
        return this.#room()?.getLiveTimeline();
    }

    #toEvents(raw: readonly Partial<IEvent>[], state: readonly Partial<IEvent>[] = []): MatrixEvent[] {
        const map = this.client.getEventMapper();
        if (state.length > 0) this.#room()?.currentState.setUnknownStateEvents(state.map((one) => map(one)));
        const events: MatrixEvent[] = [];
        for (const one of raw) {
            try {
                if (typeof one?.event_id === "string") events.push(map({ ...one, room_id: this.roomId }));
            } catch {
                // One malformed event must not hide the others.
            }
        }
        return events;
    }
}

function weightOf({ events }: Page): number {
    return events.reduce((sum, event) => sum + (isMinor(event) ? MINOR_WEIGHT : 1), 0);
}

function firstOf(events: readonly MatrixEvent[]): MatrixEvent | undefined {
    return events.find((event) => event.getId() && !event.status);
}

interface ContextResponse {
    event?: IEvent;
    events_before?: IEvent[];
    events_after?: IEvent[];
    state?: IEvent[];
    start?: string;
    end?: string;
}

/** The messages of a thread, with its first message at the top. */
export class ThreadWindow implements TimelineSource {
    readonly hasNewer = false;
    #root: MatrixEvent | undefined;

    constructor(
        private readonly client: MatrixClient,
        private readonly roomId: string,
        readonly rootId: string,
    ) {}

    get hasOlder(): boolean {
        return this.#thread()?.liveTimeline.getPaginationToken(Direction.Backward) != null;
    }

    /** Registers the thread in the SDK, which then loads its messages. */
    async open(): Promise<void> {
        const room = this.client.getRoom(this.roomId);
        if (!room) return;
        this.#root = room.findEventById(this.rootId);
        if (!this.#root) {
            const raw = await this.client
                .fetchRoomEvent(this.roomId, this.rootId)
                .catch(logged("timelineWindow", null));
            if (raw) this.#root = this.client.getEventMapper()({ ...raw, room_id: this.roomId });
        }
        if (!room.getThread(this.rootId) && this.#root) room.createThread(this.rootId, this.#root, [], false);
    }

    events(): readonly MatrixEvent[] {
        const thread = this.#thread();
        const events = thread?.events ?? [];
        const root = thread?.rootEvent ?? this.#root;
        return root && !events.some((event) => event.getId() === this.rootId) ? [root, ...events] : events;
    }

    find(eventId: string): MatrixEvent | undefined {
        return this.#thread()?.findEventById(eventId) ?? this.client.getRoom(this.roomId)?.findEventById(eventId);
    }

    async loadOlder(): Promise<void> {
        const thread = this.#thread();
        if (thread)
            await this.client.paginateEventTimeline(thread.liveTimeline, { backwards: true, limit: EVENTS_PER_PAGE });
    }

    async loadNewer(): Promise<void> {}

    trim(): boolean {
        return false;
    }

    #thread() {
        return this.client.getRoom(this.roomId)?.getThread(this.rootId) ?? null;
    }
}

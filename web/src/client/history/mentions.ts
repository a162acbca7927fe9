/** The mentions of the person and the replies to them, in all rooms and threads. */
import { logged } from "../../model/failureLog.ts";
import { debounceOnce, Store } from "../../model/store.ts";
import type { MessageItem } from "../../model/timeline.ts";
import type { HeldEvent } from "./heldEvent.ts";
import { isAlertRoom } from "../events/alertRoom.ts";
import type { Histories } from "./histories.ts";
import { LOOK_BACK_EVENTS } from "./lookBack.ts";
import type { MessageSource } from "./messageSource.ts";
import { EVENTS_PER_PAGE } from "./pages.ts";
import type { RoomHistory } from "./roomHistory.ts";
import type { Unread } from "./unread.ts";

/** Unread ones are listed for all rooms. Each step back adds this many rooms for the others, and a page of each. */
const ROOMS_PER_STEP = 15;
const STEPS_MAX = LOOK_BACK_EVENTS / EVENTS_PER_PAGE;
const READ_PER_STEP = 50;
const UPDATE_DELAY_MS = 200;

export interface MentionEntry {
    roomId: string;
    item: MessageItem;
    /** `thread`: it stands for the replies in a thread that the person has begun or written in. */
    reason: "mention" | "reply" | "thread";
    isUnread: boolean;
}

export interface MentionsView {
    /** The unread ones first, and otherwise the newest. */
    entries: readonly MentionEntry[];
    isSearching: boolean;
    /** The rooms in which unread messages have not all been checked, or cannot be decrypted. */
    unchecked: readonly string[];
    hasFailed: boolean;
    hasOlder: boolean;
}

export class Mentions extends Store<MentionsView> {
    #steps = 1;
    #isLoading = false;
    #hasFailed = false;
    #stop: (() => void) | null = null;
    /** Messages that were requested to see whether the person wrote them. */
    readonly #asked = new Set<string>();
    readonly #updateSoon = debounceOnce(() => this.#update(), UPDATE_DELAY_MS);

    constructor(
        private readonly histories: Histories,
        private readonly unread: Unread,
        private readonly source: MessageSource,
    ) {
        super({ entries: [], isSearching: true, unchecked: [], hasFailed: false, hasOlder: false });
    }

    lookFurtherBack(): void {
        if (!this.#hasFailed) this.#steps = Math.min(this.#steps + 1, STEPS_MAX);
        void this.#load();
    }

    protected override onFirstSubscribe(): void {
        this.#stop = this.histories.onChange((_room, change) => change === "events" && this.#updateSoon());
        this.#update();
        void this.#load();
    }

    protected override onLastUnsubscribe(): void {
        this.#stop?.();
        this.#stop = null;
        // Nothing keeps them up to date from here on.
        this.set({ ...this.getSnapshot(), entries: [], isSearching: true });
    }

    get #chats(): RoomHistory[] {
        return this.histories.all.filter(({ room }) => !isAlertRoom(room));
    }

    #recent(): RoomHistory[] {
        const lastAt = (history: RoomHistory): number => history.news.live.events.at(-1)?.at ?? 0;

        return this.#chats.sort((one, other) => lastAt(other) - lastAt(one)).slice(0, this.#steps * ROOMS_PER_STEP);
    }

    async #load(): Promise<void> {
        if (this.#isLoading) return;

        const { lookBack } = this.unread;
        const wanted = this.#steps * EVENTS_PER_PAGE;
        [this.#isLoading, this.#hasFailed] = [true, false];
        this.#update();

        for (const history of this.#recent()) {
            if (!this.#stop) break;

            lookBack.deepened.add(history);
            for (
                let page = 0;
                page < this.#steps && !this.#hasFailed && history.news.live.events.length < wanted;
                page++
            )
                this.#hasFailed = (await lookBack.loadOlder(history).catch(logged("mentions", null))) === null;
            await lookBack.decrypt(history.news.live.events);
        }

        this.#isLoading = false;
        this.#update();
    }

    #update(): void {
        if (!this.#stop) return;

        const recent = new Set(this.#recent());
        const all = this.#chats;
        const entries = all.flatMap((history) => this.#entriesOf(history, recent.has(history)));
        entries.sort((one, other) => (other.item.arrivedAt ?? other.item.at) - (one.item.arrivedAt ?? one.item.at));

        const read = entries.filter((entry) => !entry.isUnread);
        const shownRead = read.slice(0, this.#steps * READ_PER_STEP);
        const states = all.map((history) => ({ roomId: history.room.roomId, state: this.unread.stateOf(history) }));
        const hasMore = recent.size < all.length || [...recent].some(({ news }) => news.live.before !== null);

        this.set({
            entries: [...entries.filter((entry) => entry.isUnread), ...shownRead],
            isSearching: this.#isLoading || states.some(({ state }) => state === "searching"),
            unchecked: states.filter(({ state }) => state === "unchecked").map(({ roomId }) => roomId),
            hasFailed: this.#hasFailed,
            hasOlder: this.#steps < STEPS_MAX && (hasMore || read.length > shownRead.length),
        });
    }

    #entriesOf(history: RoomHistory, includesRead: boolean): MentionEntry[] {
        const { room } = history;
        const found = this.unread.of(history);
        const unread = new Set([...found.unread.filter((held) => !held.isSeen), ...found.mentions]);
        const candidates = new Set([...(includesRead ? history.news.live.events : []), ...found.unread, ...unread]);

        const chosen = new Map<string, [HeldEvent, MentionEntry["reason"]]>();
        for (const held of candidates) {
            const reason = held.kind === "message" && this.#reasonOf(history, held, unread);
            if (!reason) continue;

            // A thread is listed once: with its first unread reply, or else its last one.
            const key = reason === "thread" ? `thread ${held.root}` : held.id;
            const before = chosen.get(key)?.[0];
            if (!before || !unread.has(before)) chosen.set(key, [held, reason]);
        }

        return [...chosen.values()].flatMap(([held, reason]) => {
            const item = this.source.messageOf(room, held.event);

            return item ? [{ roomId: room.roomId, item, reason, isUnread: unread.has(held) }] : [];
        });
    }

    #reasonOf(history: RoomHistory, held: HeldEvent, unread: ReadonlySet<HeldEvent>): MentionEntry["reason"] | null {
        const relation = held.event.getWireContent()["m.relates_to"];
        const answered = relation?.is_falling_back ? undefined : relation?.["m.in_reply_to"]?.event_id;
        const isReply = history.held.find(answered ?? "")?.isOwn === true;

        if (isReply) return "reply";
        if (held.mention !== null) return "mention";

        return held.root !== null && this.#takesPart(history, held.root, unread.has(held)) ? "thread" : null;
    }

    #takesPart(history: RoomHistory, rootId: string, isUnread: boolean): boolean {
        const root = history.held.find(rootId);
        if (history.held.repliesTo(rootId).some((reply) => reply.isOwn)) return true;

        if (!root && !this.#asked.has(rootId)) {
            this.#asked.add(rootId);
            history.fetch(rootId).catch(logged("mentions"));
        }

        // In doubt, an unread reply is listed.
        if (!root) return isUnread;

        return root.isOwn || root.event.getUnsigned()["m.relations"]?.["m.thread"]?.current_user_participated === true;
    }
}

interface MentionParts {
    histories: Histories;
    unread: Unread;
    messageSource: MessageSource;
}

const instances = new WeakMap<Histories, Mentions>();

/** The list is loaded on demand, so the client does not create it. */
export function mentionsOf({ histories, unread, messageSource }: MentionParts): Mentions {
    const mentions = instances.get(histories) ?? new Mentions(histories, unread, messageSource);

    instances.set(histories, mentions);

    return mentions;
}

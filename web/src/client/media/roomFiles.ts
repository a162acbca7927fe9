/** Files and images of a room, newest first. Older ones are loaded on request. It holds ids, and watches their messages. */
import { logFailure } from "../../model/failureLog.ts";
import { debounceOnce, Store, type Readable } from "../../model/store.ts";
import type { FileInfo, MessageItem, TimelineItem } from "../../model/timeline.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { Histories } from "../history/histories.ts";
import type { MessageSource, MessageState } from "../history/messageSource.ts";

export interface RoomFile {
    eventId: string;
    kind: "image" | "video" | "audio" | "voice" | "file";
    file: FileInfo;
    at: number;
}

export interface RoomFilesView {
    files: readonly RoomFile[];
    loading: boolean;
    hasOlder: boolean;
    hasFailed?: boolean;
}

const FILES_PER_LOAD = 20;
const PAGES_PER_LOAD_MAX = 8;
const UPDATE_DELAY_MS = 50;

function roomFileOf(item: TimelineItem | MessageState): RoomFile | null {
    if (item?.kind !== "message" || !item.eventId || !("caption" in item.content)) return null;

    return { eventId: item.eventId, kind: item.content.type, file: item.content.file, at: item.at };
}

export class RoomFiles extends Store<RoomFilesView> {
    readonly #messages = new Map<string, Readable<MessageState>>();
    /** The version in which each recent event was looked at. */
    readonly #checked = new WeakMap<HeldEvent, number>();
    /** Null while nobody is subscribed. */
    #subscriptions: (() => void)[] | null = null;
    #nextToken: string | null = null;
    #started = false;
    readonly #updateSoon = debounceOnce(() => this.#update(), UPDATE_DELAY_MS);

    constructor(
        private readonly client: { histories: Histories; messageSource: MessageSource },
        readonly roomId: string,
    ) {
        super({ files: [], loading: false, hasOlder: true });
    }

    protected override onFirstSubscribe(): void {
        this.#subscriptions = [
            this.client.histories.onChange(
                (id, change) => id === this.roomId && change === "events" && this.#updateSoon(),
            ),
            ...[...this.#messages.values()].map((message) => message.subscribe(this.#updateSoon)),
        ];
        this.#update();
    }

    protected override onLastUnsubscribe(): void {
        for (const stop of this.#subscriptions ?? []) stop();
        this.#subscriptions = null;
    }

    async loadOlder(): Promise<void> {
        const view = this.getSnapshot();
        if (view.loading || !view.hasOlder) return;

        this.#started = true;
        this.set({ ...view, loading: true, hasFailed: false });

        const wanted = this.#messages.size + FILES_PER_LOAD;
        const keeps = (item: MessageItem): boolean => roomFileOf(item) !== null;
        let [hasOlder, hasFailed] = [true, false];
        try {
            for (let pages = 0; pages < PAGES_PER_LOAD_MAX && hasOlder && this.#messages.size < wanted; pages++) {
                const page = await this.client.messageSource.page(this.roomId, this.#nextToken, { keeps });
                [this.#nextToken, hasOlder] = [page.next, page.next !== null];
                for (const item of page.items) this.#add(item);
                this.#update();
            }
        } catch (error) {
            logFailure("roomFiles", error);
            hasFailed = true;
        }

        this.set({ ...this.getSnapshot(), loading: false, hasOlder, hasFailed });
    }

    #add(item: TimelineItem | null): void {
        const id = roomFileOf(item)?.eventId;
        if (!id || this.#messages.has(id)) return;

        const message = this.client.messageSource.watch(this.roomId, id);
        this.#messages.set(id, message);
        this.#subscriptions?.push(message.subscribe(this.#updateSoon));
    }

    /** A new message is looked at again when it has been decrypted. */
    #update(): void {
        const history = this.client.histories.of(this.roomId);
        if (!this.#subscriptions || !history) return;

        for (const held of history.news.live.events) {
            if (this.#checked.get(held) === held.version) continue;

            this.#checked.set(held, held.version);
            this.#add(this.client.messageSource.messageOf(history.room, held.event));
        }

        const files = [...this.#messages.values()].flatMap((message) => roomFileOf(message.getSnapshot()) ?? []);
        this.set({ ...this.getSnapshot(), files: files.sort((one, other) => other.at - one.at) });
        if (!this.#started) void this.loadOlder();
    }
}

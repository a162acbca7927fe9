/** Files and images of a room, newest first. Older ones are loaded on request. */
import { RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import type { FileInfo, Person } from "../../model/timeline.ts";
import { Store } from "../../model/store.ts";
import { messageContent, personOf } from "../events/eventToItem.ts";
import { fetchHistoryPage } from "../events/historyPages.ts";
import { logFailure } from "../../model/failureLog.ts";

export interface RoomFile {
    eventId: string;
    kind: "image" | "video" | "audio" | "voice" | "file";
    file: FileInfo;
    sender: Person;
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

export function roomFileOf(room: Room, event: MatrixEvent): RoomFile | null {
    if (event.isRedacted() || event.getType() !== "m.room.message" || event.getRelation()?.rel_type === "m.replace")
        return null;
    const content = messageContent(event.getContent());
    const eventId = event.getId();
    if (!("file" in content) || content.type === "sticker" || !eventId) return null;
    return {
        eventId,
        kind: content.type,
        file: content.file,
        sender: personOf(room, event.getSender() ?? ""),
        at: event.getTs(),
    };
}

export class RoomFiles extends Store<RoomFilesView> {
    #nextToken: string | null = null;
    #started = false;
    readonly #onTimeline = (event: MatrixEvent, room: Room | undefined, toStart: boolean | undefined): void => {
        if (room?.roomId !== this.roomId || toStart) return;
        const file = roomFileOf(room, event);
        const view = this.getSnapshot();
        if (file && !view.files.some((one) => one.eventId === file.eventId))
            this.set({ ...view, files: [file, ...view.files] });
    };

    constructor(
        private readonly client: MatrixClient,
        readonly roomId: string,
    ) {
        super({ files: [], loading: false, hasOlder: true });
    }

    protected override onFirstSubscribe(): void {
        this.client.on(RoomEvent.Timeline, this.#onTimeline);
        if (!this.#started) void this.loadOlder();
    }

    protected override onLastUnsubscribe(): void {
        this.client.off(RoomEvent.Timeline, this.#onTimeline);
    }

    async loadOlder(): Promise<void> {
        const room = this.client.getRoom(this.roomId);
        const view = this.getSnapshot();
        if (!room || view.loading || !view.hasOlder) return;
        this.set({ ...view, loading: true, hasFailed: false });
        const wanted = view.files.length + FILES_PER_LOAD;
        let hasOlder = true;
        try {
            for (
                let count = 0;
                count < PAGES_PER_LOAD_MAX && hasOlder && this.getSnapshot().files.length < wanted;
                count++
            ) {
                const page = await fetchHistoryPage(this.client, this.roomId, this.#nextToken);
                this.#started = true;
                this.#nextToken = page.next;
                hasOlder = page.next !== null;
                this.#addFrom(room, page.events);
            }
        } catch (error) {
            logFailure("roomFiles", error);
            this.set({ ...this.getSnapshot(), hasFailed: true });
        }
        this.set({ ...this.getSnapshot(), loading: false, hasOlder });
    }

    #addFrom(room: Room, events: readonly MatrixEvent[]): void {
        const view = this.getSnapshot();
        const known = new Set(view.files.map((one) => one.eventId));
        const found = events.flatMap((event) => roomFileOf(room, event) ?? []).filter((one) => !known.has(one.eventId));
        if (found.length > 0) this.set({ ...view, files: [...view.files, ...found].sort((a, b) => b.at - a.at) });
    }
}

/** New messages, evaluated by the push rules of the account. */
import { RoomEvent, type MatrixClient, type MatrixEvent, type Room } from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import type { IncomingMessage } from "../../model/notifications.ts";
import { notificationLevel } from "./notificationLevel.ts";
import { serverNow } from "../serverTime.ts";
import { lateArrivalOf } from "../events/eventToItem.ts";
import { previewOf } from "../events/preview.ts";
import { hasPriorityMark, priorityOf } from "../events/priority.ts";
import { logged } from "../../model/failureLog.ts";
import { shownName } from "../people/namesakes.ts";

/** Older messages were missed while this device was offline: they do not notify. */
const RECENT_MS = 10 * 60 * 1000;
const SEEN_IDS_MAX = 500;

function alertOf(event: MatrixEvent): IncomingMessage["alert"] {
    const content = event.getContent<{
        body?: string;
        "io.alphorn.alert"?: { id?: string; notice?: string; silent?: boolean };
    }>();
    const { id, notice, silent } = content["io.alphorn.alert"] ?? {};
    const [headline = "", detail] = content.body?.split("\n") ?? [];
    return { id, notice, headline, detail, silent: silent === true };
}

export class IncomingMessages {
    readonly #listeners = new Set<(one: IncomingMessage) => void>();
    readonly #seenIds = new Set<string>();

    constructor(
        private readonly client: MatrixClient,
        private readonly isDirect: (roomId: string) => boolean,
    ) {}

    start(): void {
        this.client.on(RoomEvent.Timeline, (event, room, toStart, removed, data) => {
            if (!room || toStart || removed || !data.liveEvent) return;
            void this.#handleEvent(event, room);
        });
    }

    /** Returns a function that removes the listener. */
    listen(listener: (one: IncomingMessage) => void): () => void {
        this.#listeners.add(listener);
        return () => void this.#listeners.delete(listener);
    }

    async #handleEvent(event: MatrixEvent, room: Room): Promise<void> {
        const me = this.client.getSafeUserId();
        const eventId = event.getId();
        const sender = event.getSender();
        if (
            !eventId ||
            !sender ||
            sender === me ||
            this.#seenIds.has(eventId) ||
            serverNow() - (lateArrivalOf(event) ?? event.getTs()) > RECENT_MS
        )
            return;
        this.#seenIds.add(eventId);
        if (this.#seenIds.size > SEEN_IDS_MAX) this.#seenIds.delete(this.#seenIds.values().next().value!);
        await this.client.decryptEventIfNeeded(event).catch(logged("incomingMessages"));
        const preview = previewOf(event, me, room);
        if (!preview) return;
        // Evaluated again, because mentions are only known after decryption.
        const actions = this.client.getPushActionsForEvent(event, true);
        const isMuted = notificationLevel(this.client, room.roomId) === "none";
        const notify = actions?.notify === true && !isMuted;
        const one: IncomingMessage = {
            roomId: room.roomId,
            roomName: cleanName(room.name, localpart(room.roomId)),
            eventId,
            sender: { id: sender, name: shownName(room, sender) },
            direct: this.isDirect(room.roomId),
            preview,
            alert: sender === `@_alerts:${this.client.getDomain()}` ? alertOf(event) : undefined,
            notify,
            highlight: actions?.tweaks?.highlight === true && !isMuted,
            critical: priorityOf(room, event) === "critical",
            // Muted rooms stay silent, even for priority messages.
            priority: priorityOf(room, event) !== null && (notify || hasPriorityMark(event)) && !isMuted,
        };
        for (const listener of this.#listeners) listener(one);
    }
}

/** New messages and corrections, evaluated by the push rules of the account. */
import type { MatrixClient } from "matrix-js-sdk";
import { cleanName, localpart } from "../../model/names.ts";
import type { IncomingMessage } from "../../model/notifications.ts";
import { notificationLevel } from "./notificationLevel.ts";
import { serverNow } from "../serverTime.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { Histories } from "../history/histories.ts";
import type { MessageSource } from "../history/messageSource.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import type { Unread } from "../history/unread.ts";
import { ReadPositions } from "../../model/history/unread.ts";
import { roomLifetime } from "../events/messageLifetime.ts";
import { presentContent } from "../events/presentForm.ts";
import { previewOf } from "../events/preview.ts";
import { hasPriorityMark } from "../events/priority.ts";
import { logged } from "../../model/failureLog.ts";
import { dutyChatOf } from "../events/dutyChat.ts";

/** Older messages were missed while this device was offline: they do not notify. */
const RECENT_MS = 10 * 60 * 1000;
const SEEN_IDS_MAX = 500;

interface Parts {
    histories: Histories;
    messageSource: MessageSource;
    unread: Unread;
}

interface AlertContent {
    body?: string;
    "io.alphorn.alert"?: { id?: string; notice?: string; silent?: boolean };
}

function alertOf(content: AlertContent): IncomingMessage["alert"] {
    const { id, notice, silent } = content["io.alphorn.alert"] ?? {};
    const [headline = "", detail] = content.body?.split("\n") ?? [];
    return { id, notice, headline, detail, silent: silent === true };
}

export class IncomingMessages {
    readonly #listeners = new Set<(one: IncomingMessage) => void>();
    readonly #seenIds = new Set<string>();

    constructor(
        private readonly client: MatrixClient,
        private readonly parts: Parts,
        private readonly isDirect: (roomId: string) => boolean,
    ) {}

    start(): void {
        this.parts.histories.onArrival((history, events, source) => {
            const recent = events.filter((held) => !held.isOwn && serverNow() - held.arrivedAt <= RECENT_MS);
            if (recent.length === 0) return;

            // What the person has read on another device is no news.
            const all = history.news.live.events;
            const read = new ReadPositions(all, history.receipts.own);
            for (const held of recent)
                if (all.lastIndexOf(held) > read.of(held.scope))
                    this.#handleEvent(held, history, source === "gap").catch(logged("incomingMessages"));
        });
    }

    /** Returns a function that removes the listener. */
    listen(listener: (one: IncomingMessage) => void): () => void {
        this.#listeners.add(listener);
        return () => void this.#listeners.delete(listener);
    }

    /** A message as its notification would show it at present. Null if it is gone. */
    async describe(roomId: string, eventId: string): Promise<IncomingMessage | null> {
        const item = await this.parts.messageSource.load(roomId, eventId);
        const history = this.parts.histories.of(roomId);
        const event = history?.held.find(eventId)?.event;
        if (!history || !event || !item || item.content.type === "deleted") return null;

        // Evaluated again, because mentions are only known after decryption.
        const { room } = history;
        const actions = this.client.getPushActionsForEvent(event, true);
        const isOffDuty = !!dutyChatOf(room)?.isOffDuty;
        const isMuted = notificationLevel(this.client, roomId) === "none" || isOffDuty;
        const notify = actions?.notify === true && !isMuted;
        const lifetime = roomLifetime(room);
        const isAlert = item.sender.id === `@_alerts:${this.client.getDomain()}`;

        return {
            roomId,
            roomName: cleanName(room.name, localpart(roomId)),
            eventId,
            at: item.at,
            sender: item.sender,
            threadId: item.threadRoot,
            direct: this.isDirect(roomId),
            preview: previewOf(item),
            editedAt: item.edit?.at,
            expiresAt: lifetime === null ? undefined : item.at + lifetime,
            alert: isAlert ? alertOf(presentContent(room, event)) : undefined,
            notify,
            highlight: actions?.tweaks?.highlight === true && !isMuted,
            critical: item.priority === "critical" && !isOffDuty,
            // Muted rooms stay silent, even for priority messages.
            priority: item.priority !== null && (notify || hasPriorityMark(room, event)) && !isMuted,
        };
    }

    /** Of the messages that were found in a gap, only mentions, corrections and those with priority notify. */
    async #handleEvent(held: HeldEvent, history: RoomHistory, wasInGap: boolean): Promise<void> {
        if (this.#seenIds.has(held.id)) return;
        this.#seenIds.add(held.id);
        if (this.#seenIds.size > SEEN_IDS_MAX) this.#seenIds.delete(this.#seenIds.values().next().value!);

        await this.client.decryptEventIfNeeded(held.event);
        const one = held.isAttachment
            ? await this.#correctionBy(held, history)
            : await this.describe(history.room.roomId, held.id);
        if (!one || (wasInGap && !one.highlight && !one.priority && !held.isAttachment)) return;

        for (const listener of this.#listeners) listener(one);
    }

    /** A correction notifies like its message, but does not override quiet hours a second time. */
    async #correctionBy(edit: HeldEvent, history: RoomHistory): Promise<IncomingMessage | null> {
        const isNews = (): boolean => this.parts.unread.of(history).unread.includes(edit);
        if (edit.corrects === null || !isNews()) return null;

        // Only the message shows whether the edit is its author's.
        const one = await this.describe(history.room.roomId, edit.corrects);

        return one && isNews()
            ? { ...one, notify: one.notify || one.priority, priority: false, critical: false }
            : null;
    }
}

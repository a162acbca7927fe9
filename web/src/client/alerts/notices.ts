/**
 * The messages of the alert service to this user, whose room the client hides. Some repeat what the card of an alert
 * shows. All others are notices: warnings for administrators and officers, handovers, approvals, drills and more.
 */
import { MAIN } from "../../model/history/unread.ts";
import { Store } from "../../model/store.ts";
import type { AlphornClient } from "../client.ts";
import { isAlertRoom } from "../events/alertRoom.ts";
import { presentContent } from "../events/presentForm.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { RoomHistory } from "../history/roomHistory.ts";
import { subjectOf } from "./answeredMessages.ts";
import type { InboxEntry } from "./api.ts";
import { needsAnswer } from "./inbox.ts";

/** The kinds of messages that go to recipients. A kind that is not listed here is never left out. */
const ON_CARD: readonly unknown[] = ["alert", "update", "meeting", "help", "filled", "closure", "confirmation", "hint"];

export interface ServiceMessage {
    id: string;
    roomId: string;
    text: string;
    at: number;
    isUnread: boolean;
    /** The alert whose card says the same. Without one, the message is a notice. */
    card?: string;
    isAlert: boolean;
}

interface Messages {
    /** The newest first. */
    all: readonly ServiceMessage[];
    hasOlder: boolean;
    /** Unread ones may be missing. */
    isSearching: boolean;
}

/** Confirmations and responses to typed replies are left out. They never counted as unread. */
export function messagesOf(history: RoomHistory, unread: readonly HeldEvent[]): ServiceMessage[] {
    const { room } = history;

    return history.news.all
        .flatMap(({ events }) => events)
        .filter((held) => held.kind === "message")
        .filter(({ event }) => event.getSender() === `@_alerts:${room.client.getDomain()}`)
        .map((held) => {
            const { id, notice } = subjectOf(held.event);
            return {
                id: held.id,
                roomId: room.roomId,
                text: String(presentContent(room, held.event).body ?? ""),
                at: held.at,
                isUnread: unread.includes(held),
                card: ON_CARD.includes(notice) ? id : undefined,
                isAlert: notice === "alert",
            };
        });
}

/** The number in the navigation. An alert counts once, while it needs an answer or has unread news. */
export function countUnseen(messages: readonly ServiceMessage[], entries: readonly InboxEntry[]): number {
    const answered = new Set(entries.filter(({ answer }) => answer).map(({ alert }) => alert.id));
    const unread = messages.filter(({ isUnread, isAlert, card = "" }) => isUnread && !(isAlert && answered.has(card)));
    const waiting = entries.filter(needsAnswer).map(({ alert }) => alert.id);

    return new Set([...waiting, ...unread.map(({ id, card }) => card ?? id)]).size;
}

export class ServiceMessages extends Store<Messages> {
    #stop: (() => void) | null = null;

    constructor(private readonly client: AlphornClient) {
        super({ all: [], hasOlder: false, isSearching: false });
    }

    protected override onFirstSubscribe(): void {
        const { histories } = this.client;
        this.#stop = histories.onChange((roomId) => {
            const room = histories.of(roomId)?.room;
            if (room && isAlertRoom(room)) queueMicrotask(() => this.#update());
        });
        this.#update();
    }

    protected override onLastUnsubscribe(): void {
        this.#stop?.();
    }

    async loadOlder(): Promise<void> {
        await Promise.all(this.#histories.map((history) => this.client.unread.lookBack.loadOlder(history)));
    }

    async markRead(): Promise<void> {
        const rooms = new Set(this.getSnapshot().all.flatMap(({ isUnread, roomId }) => (isUnread ? roomId : [])));
        await Promise.all([...rooms].map((roomId) => this.client.reading.markRoomRead(roomId)));
    }

    /** A person has several if an administrator has closed one. */
    get #histories(): RoomHistory[] {
        return this.client.histories.all.filter(({ room }) => isAlertRoom(room));
    }

    #update(): void {
        const { unread } = this.client;
        const histories = this.#histories;

        this.set({
            all: histories
                .flatMap((history) => messagesOf(history, unread.of(history).unread))
                .sort((one, other) => other.at - one.at),
            hasOlder: histories.some(({ news }) => news.live.before !== null),
            isSearching: histories.some((history) =>
                ["searching", "failed"].includes(unread.knowledgeOf(history, MAIN)),
            ),
        });
    }
}

/** The histories of all joined rooms. Everything that shows or counts messages reads them from here. */
import { ClientEvent, RoomEvent, type MatrixClient, type MatrixEvent } from "matrix-js-sdk";
import type { LiveWriter } from "../../continuity/history/liveWriter.ts";
import { logFailure } from "../../model/failureLog.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { listenToSyncs, type RoomPart, type SyncPart } from "../sdk/syncParts.ts";
import { Expiry } from "./expiry.ts";
import type { HeldEvent } from "./heldEvent.ts";
import { RoomHistory, type Change } from "./roomHistory.ts";

type ChangeListener = (roomId: string, change: Change) => void;
type ArrivalListener = (history: RoomHistory, events: readonly HeldEvent[], source: "sync" | "gap") => void;

export class Histories {
    readonly #rooms = new Map<string, RoomHistory>();
    readonly #changeListeners = new Set<ChangeListener>();
    readonly #arrivalListeners = new Set<ArrivalListener>();
    readonly #messageListeners = new Set<(change: MessageChange) => void>();
    #ignored: readonly string[] = [];
    /** The token up to which syncs have been added. */
    #syncedTo = "";

    /** `writer` returns null on a device that stores no history. */
    constructor(
        private readonly client: MatrixClient,
        private readonly writer: () => LiveWriter | null,
    ) {
        listenToSyncs(client, (part) => this.#onSync(part));
        client.on(ClientEvent.AccountData, (event) => this.#onSettings(event.getType()));
        client.on(RoomEvent.MyMembership, (room, membership) => {
            if (membership !== "join" && this.#rooms.delete(room.roomId)) this.#emit(room.roomId, "events");
        });
        new Expiry(client, this);
    }

    /** Undefined until a sync has brought the room, and after the person has left it. */
    of(roomId: string): RoomHistory | undefined {
        return this.#rooms.get(roomId);
    }

    get all(): RoomHistory[] {
        return [...this.#rooms.values()];
    }

    find(roomId: string, eventId: string): MatrixEvent | undefined {
        return this.of(roomId)?.held.find(eventId)?.event;
    }

    /** Returns a function that removes the listener. */
    onChange(listener: ChangeListener): () => void {
        this.#changeListeners.add(listener);

        return () => void this.#changeListeners.delete(listener);
    }

    /** Reports new events of syncs, and unread ones that were found in a gap. */
    onArrival(listener: ArrivalListener): () => void {
        this.#arrivalListeners.add(listener);

        return () => void this.#arrivalListeners.delete(listener);
    }

    readonly reportArrival: ArrivalListener = (history, events, source) => {
        if (events.length > 0) for (const listener of [...this.#arrivalListeners]) listener(history, events, source);
    };

    /** For `MessageSource`, through which all others listen. */
    onMessageChange(listener: (change: MessageChange) => void): () => void {
        this.#messageListeners.add(listener);

        return () => void this.#messageListeners.delete(listener);
    }

    /** A listener that fails must not keep the change from the others. */
    readonly reportChange = (change: MessageChange): void => {
        for (const listener of [...this.#messageListeners]) {
            try {
                listener(change);
            } catch (error) {
                logFailure("histories", error);
            }
        }
    };

    #onSync(sync: SyncPart): void {
        this.#syncedTo = sync.next;
        for (const history of sync.isStored ? [] : this.#rooms.values()) {
            if (history.hasUnproven) history.forgetUnproven();
            history.askAgain();
        }

        for (const [roomId, part] of sync.rooms) {
            try {
                this.#addToRoom(roomId, part, sync);
            } catch (error) {
                // What could not be added must become a gap, and not affect other rooms.
                logFailure("histories", error);
                this.of(roomId)?.restartAt(sync.next);
            }
        }
    }

    #addToRoom(roomId: string, part: RoomPart, sync: SyncPart): void {
        const room = this.client.getRoom(roomId);
        if (!room) return;

        const isWhole = part.timeline?.events?.[0]?.type === "m.room.create";
        const before = isWhole ? null : (part.timeline?.prev_batch ?? sync.next);
        const known = this.of(roomId);
        const history =
            known ?? new RoomHistory(room, before, (change) => this.#emit(roomId, change), this.reportChange);
        this.#rooms.set(roomId, history);

        const { added, stored } = history.addSync(part, sync, !known);
        if (sync.isStored || added.length === 0) return;

        this.writer()?.add(sync.next, roomId, stored);
        this.reportArrival(history, added, "sync");
    }

    #onSettings(type: string): void {
        if (type !== "m.push_rules" && type !== "m.ignored_user_list") return;

        // The server has omitted the messages of ignored users, which leaves gaps that no token shows.
        const ignored = this.client.getIgnoredUsers();
        const hasGaps = this.#ignored.some((user) => !ignored.includes(user));
        this.#ignored = ignored;

        for (const history of this.#rooms.values()) {
            history.held.describeAllAgain();
            if (hasGaps) history.restartAt(this.#syncedTo);
            else history.onChange("events");
        }
    }

    #emit(roomId: string, change: Change): void {
        for (const listener of [...this.#changeListeners]) listener(roomId, change);
    }
}

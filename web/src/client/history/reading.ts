/** Moves the person's read marks: when messages were on the screen, or when the person says so. */
import type { MatrixClient, MatrixEvent } from "matrix-js-sdk";
import { PRIVATE, PUBLIC, type OwnMark, type ReceiptType } from "../../model/history/receipts.ts";
import type { Stretch } from "../../model/history/stretches.ts";
import { entriesSeen, EVERYWHERE, MAIN, ReadPositions, type Mark } from "../../model/history/unread.ts";
import { isRefusal } from "../failures.ts";
import { apiPath, request } from "../request.ts";
import { RoomTags } from "../rooms/roomTags.ts";
import { serverNow } from "../serverTime.ts";
import type { HeldEvent } from "./heldEvent.ts";
import type { Histories } from "./histories.ts";
import { ReadMarks } from "./readMarks.ts";
import type { RoomHistory } from "./roomHistory.ts";
import { addSeenEdits } from "./seenEdits.ts";
import type { Unread } from "./unread.ts";

/**
 * The floor only shortens later searches, and only other clients use `m.fully_read`. They travel with the next receipt, or
 * alone after this time.
 */
const MARKERS_DELAY_MS = 60_000;

/** In a lively group, one receipt covers several messages. */
const GROUP_PAUSE_MS = 3_000;
const CHAT_MEMBERS_MAX = 5;

const KEY_WAIT_MS = 20_000;

const carrierOf = (events: readonly HeldEvent[]): HeldEvent | undefined => events.findLast((one) => one.canCarryMark);

export class Reading {
    readonly #marks = new ReadMarks(() => this.client.clientRunning);
    /** When the person first looked at the timeline of a message without its key. */
    readonly #awaitedSince = new WeakMap<HeldEvent, number>();
    /** The markers of each room that have not been sent. */
    readonly #markers = new Map<string, Record<string, string>>();

    /** `isUnreadable`: others must not be told that this message was read, because its key is missing. */
    constructor(
        private readonly client: MatrixClient,
        private readonly histories: Histories,
        private readonly unread: Unread,
        private readonly isUnreadable: (event: MatrixEvent) => boolean,
    ) {
        globalThis.document?.addEventListener("visibilitychange", () => this.#marks.flush());
        unread.lookBack.onSettled = (history) => this.#sendMarkers(history, null);
    }

    /**
     * These messages were on the screen, so their edits are read. Returns null if none of those was a correction, and otherwise
     * the ids of the ones that nothing unread precedes.
     */
    markEditsSeen(history: RoomHistory, scope: string, shown: readonly string[]): string[] | null {
        const { unread } = this.unread.of(history);
        const edits = shown
            .map((id) => history.held.editsOf(id).filter((edit) => edit.corrects !== null))
            .filter((all) => !all.slice(-1).some((latest) => latest.isUndecrypted || this.#awaitsKey(latest)))
            .flat();

        for (const edit of edits) edit.isSeen = true;
        if (edits.length > 0)
            addSeenEdits(
                this.client,
                edits.map(({ id }) => id),
            );
        if (!edits.some((edit) => unread.includes(edit))) return null;
        history.onChange("events");

        const inScope = unread.filter((held) => held.scope === scope);
        const firstLeft = inScope.findIndex((held) => !edits.includes(held));

        return inScope.slice(0, firstLeft === -1 ? undefined : firstLeft).map(({ id }) => id);
    }

    /** These messages of a stretch were on the screen. They and those before them are read. */
    markSeen(history: RoomHistory, scope: string, stretch: Stretch<HeldEvent>, shown: ReadonlySet<string>): void {
        const { events } = stretch;
        const seen = this.#readable(history, scope, events, shown);

        const coveredAfter = (marks: readonly Mark[]): HeldEvent[] =>
            entriesSeen(events, scope, new ReadPositions(events, marks).of(scope), seen);
        const covered = coveredAfter(history.receipts.own);
        if (!this.#mayMove(history, scope, stretch, covered)) return;

        // A receipt covers everything before it, so the one that others see stops before a message without a key.
        const untold = coveredAfter(history.receipts.own.filter(({ type }) => type === PUBLIC));
        const stop = untold.findIndex((held) => !held.isOwn && this.isUnreadable(held.event));
        const told = carrierOf(stop === -1 ? untold : untold.slice(0, stop));
        const isWorthTelling = told && untold.slice(0, untold.indexOf(told) + 1).some((held) => !held.isOwn);
        if (isWorthTelling) this.#send(history, PUBLIC, scope, told.id);

        const newest = carrierOf(covered);
        if (newest && stop !== -1) this.#send(history, PRIVATE, scope, newest.id);
        else if (newest) this.#note(history, PRIVATE, scope, newest.id);

        if (newest) this.#sendMarkers(history, scope === MAIN ? newest.id : null);
    }

    /** The person has dealt with the main timeline up to this event in another way. */
    markUpTo(history: RoomHistory, eventId: string): void {
        this.#send(history, PUBLIC, MAIN, eventId);
    }

    /** Marks a room and its threads as read. The receipt is private, so senders do not take their messages for read. */
    async markRoomRead(roomId: string): Promise<void> {
        const history = this.histories.of(roomId);
        const { events } = history?.news.live ?? { events: [] };
        const last = events.findLast((held) => !held.isOmittedFromNews) ?? events.at(-1);

        if (history && last) {
            await this.#post(roomId, PRIVATE, EVERYWHERE, last.id);
            this.#note(history, PRIVATE, EVERYWHERE, last.id);
        }
        await this.clearMarkedUnread(roomId);
    }

    async clearMarkedUnread(roomId: string): Promise<void> {
        const isMarked = this.client.getRoom(roomId)?.getAccountData("m.marked_unread")?.getContent().unread === true;

        if (isMarked) await new RoomTags(this.client).setMarkedUnread(roomId, false);
    }

    /**
     * The line that stands for a message without its key is not that message. Keys often arrive within seconds, as after a
     * sign-in, so for that long nothing after such a message counts either.
     */
    #readable(
        history: RoomHistory,
        scope: string,
        events: readonly HeldEvent[],
        shown: ReadonlySet<string>,
    ): Set<string> {
        const unread = new Set(this.unread.of(history).unread);
        const isLocked = (held: HeldEvent): boolean => unread.has(held) && this.isUnreadable(held.event);

        const awaited = new Set([...unread].filter((held) => held.scope === scope && this.#awaitsKey(held)));
        const end = events.findIndex((held) => awaited.has(held));
        const before = end === -1 ? events : events.slice(0, end);

        return new Set(before.filter((held) => shown.has(held.id) && !isLocked(held)).map(({ id }) => id));
    }

    /** The wait begins with the first call. */
    #awaitsKey(held: HeldEvent): boolean {
        if (!held.event.isDecryptionFailure()) return false;
        if (!this.#awaitedSince.has(held)) this.#awaitedSince.set(held, Date.now());

        return Date.now() - this.#awaitedSince.get(held)! < KEY_WAIT_MS;
    }

    #mayMove(history: RoomHistory, scope: string, stretch: Stretch<HeldEvent>, covered: readonly HeldEvent[]): boolean {
        if (history.hasUnproven) return false;

        const marks = history.receipts.own;
        const knowledge = this.unread.knowledgeOf(history, scope);
        const isLive = stretch.after === null;
        const hasMark = stretch.before === null || new ReadPositions(stretch.events, marks).of(scope) >= 0;

        // Looking at older history must not move a mark back.
        if (knowledge === "known")
            return isLive || this.unread.of(history).unread.some((held) => covered.includes(held));
        if (knowledge === "beyond") return isLive || hasMark || marks.every(({ at }) => at < (covered.at(-1)?.at ?? 0));

        // Unread messages may lie in a gap before this stretch, where nobody could have scrolled to them.
        return hasMark;
    }

    #note(history: RoomHistory, type: ReceiptType, scope: string, eventId: string): OwnMark {
        const mark = { type, scope, eventId, at: serverNow() };

        history.receipts.setOwn(mark, "page");
        history.onChange("events");

        return mark;
    }

    /** The mark counts at once, and is sent until the server has it. */
    #send(history: RoomHistory, type: ReceiptType, scope: string, eventId: string): void {
        const { roomId } = history.room;
        const mark = this.#note(history, type, scope, eventId);

        const send = (): Promise<unknown> =>
            this.#post(roomId, type, scope, eventId).catch((error: unknown) => {
                // Its event was deleted meanwhile, so the next look at the screen chooses another one.
                if (isRefusal(error)) history.receipts.withdraw(mark);
                throw error;
            });
        const pauseMs = history.room.getJoinedMemberCount() > CHAT_MEMBERS_MAX ? GROUP_PAUSE_MS : 0;
        this.#marks.set(`${roomId} ${scope} ${type}`, { eventId, send, pauseMs });
    }

    async #post(roomId: string, type: ReceiptType, scope: string, eventId: string): Promise<void> {
        const markers = this.#markers.get(roomId);
        const body = { thread_id: scope === EVERYWHERE ? undefined : scope, "io.alphorn.markers": markers };

        await request(this.client, "POST", apiPath`/rooms/${roomId}/receipt/${type}/${eventId}`, body);
        this.#noteSent(roomId, markers);
    }

    #noteSent(roomId: string, markers: object | undefined): void {
        if (this.#markers.get(roomId) === markers) this.#markers.delete(roomId);
    }

    #sendMarkers(history: RoomHistory, fullyRead: string | null): void {
        const { roomId } = history.room;
        const floor = history.hasUnproven ? null : this.unread.of(history).floor;
        if (!floor && !fullyRead) return;

        const markers = { ...this.#markers.get(roomId) };
        if (fullyRead) markers["m.fully_read"] = fullyRead;
        if (floor) markers[PRIVATE] = this.#note(history, PRIVATE, EVERYWHERE, floor.id).eventId;
        this.#markers.set(roomId, markers);

        const send = async (): Promise<void> => {
            const unsent = this.#markers.get(roomId);
            if (unsent) await request(this.client, "POST", apiPath`/rooms/${roomId}/read_markers`, unsent);
            this.#noteSent(roomId, unsent);
        };
        this.#marks.set(roomId, { eventId: Object.values(markers).join(), send }, MARKERS_DELAY_MS);
    }
}

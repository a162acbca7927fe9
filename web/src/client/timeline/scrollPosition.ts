/**
 * Where a timeline is to be scrolled: to its first unread message when it is opened, and later on request.
 *
 * That message may be unknown at first. The timeline then waits briefly, shows what it has, and moves when the search has
 * found it. Until then nothing counts as read.
 */
import { logFailure } from "../../model/failureLog.ts";
import { EVERYWHERE, firstUnreadIn, MAIN } from "../../model/history/unread.ts";
import type { HeldEvent } from "../history/heldEvent.ts";
import type { Unread } from "../history/unread.ts";
import type { TimelineWindow } from "./timelineWindow.ts";

const OPENING_MAX_MS = 4_000;
const RETRY_MS = 5_000;
/** Pages after a distant mark that are searched for the first message. */
const PAGES_MAX = 5;

export interface ScrollTarget {
    /** Null: the end. */
    eventId: string | null;
    /** `unread`: the message is shown at the top. `message`: in the middle, and highlighted. */
    kind: "unread" | "message" | "end";
    /** Increases with each request. */
    turn: number;
}

export class ScrollPosition {
    target: ScrollTarget | null = null;
    /** The first unread message is still wanted. */
    isSeeking = false;
    /** Nothing is shown yet. */
    isOpening = false;
    #turn = 0;
    #requests = 0;
    #isBusy = false;
    #hasWaited = false;
    #insteadId: string | undefined;
    #retryAt = 0;
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(
        private readonly unread: Unread,
        private readonly onChange: () => void,
    ) {}

    /** Cancels what was requested before. Returns a function that tells whether this request is still the latest. */
    begin(): () => boolean {
        const turn = ++this.#turn;

        clearTimeout(this.#timer);
        this.isSeeking = this.isOpening = this.#isBusy = false;

        return () => turn === this.#turn;
    }

    set(kind: ScrollTarget["kind"], eventId: string | null): void {
        this.target = { kind, eventId, turn: ++this.#requests };
    }

    /** `insteadId`: the message to show at the top instead. */
    seekFirstUnread(insteadId?: string): void {
        this.begin();
        this.#insteadId = insteadId;
        this.isSeeking = this.isOpening = true;
        this.#hasWaited = false;
        this.#retryAt = 0;
        this.#after(OPENING_MAX_MS, () => (this.#hasWaited = true));
    }

    /** Call this after each change of the history. */
    advance(window: TimelineWindow): void {
        if (!this.isSeeking || this.#isBusy || Date.now() < this.#retryAt) return;

        if (this.#insteadId) return void this.#move(window, { id: this.#insteadId }, false);

        const { history, scope } = window;
        this.unread.lookBack.hurry(history);
        const knowledge = this.unread.knowledgeOf(history, scope);
        const isFinal = knowledge === "known" || knowledge === "beyond";
        if (!isFinal && (!this.isOpening || (knowledge === "searching" && !this.#hasWaited))) return;

        const first = this.unread.of(history).unread.find((held) => held.scope === scope && held.kind !== "other");
        if (knowledge === "beyond" || (first && isFinal)) return void this.#move(window, first, knowledge === "beyond");

        // With no other news, a timeline opens at a correction.
        const corrected = this.unread.of(history).corrections.find((held) => held.scope === scope)?.corrects;
        if (corrected && !first && isFinal) return void this.#move(window, { id: corrected }, false, "message");

        // Without a request, so that a room without news opens at once.
        const isShown = first !== undefined && window.stretch.events.includes(first);
        if (isShown) this.set("unread", first.id);
        else if (this.isOpening) this.set("end", null);
        this.isSeeking = !isFinal;
        this.isOpening = false;
    }

    async #move(
        window: TimelineWindow,
        oldestKnown: { id: string } | undefined,
        isBeyond: boolean,
        kind: ScrollTarget["kind"] = "unread",
    ): Promise<void> {
        const turn = this.#turn;
        const isCurrent = (): boolean => turn === this.#turn;
        this.#isBusy = true;

        try {
            const first = (isBeyond ? await firstAfterMark(window, isCurrent) : null) ?? oldestKnown;
            const isFound = first !== undefined && (await window.showAround(first.id, isCurrent));
            if (!isCurrent()) return;

            this.set(isFound ? kind : "end", isFound ? first.id : null);
            this.isSeeking = false;
        } catch (error) {
            logFailure("scrollPosition", error);
            if (!isCurrent()) return;

            this.#retryAt = Date.now() + RETRY_MS;
            this.#after(RETRY_MS, () => (this.#retryAt = 0));
        }

        this.isOpening = this.#isBusy = false;
        this.onChange();
    }

    #after(ms: number, act: () => void): void {
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => {
            act();
            this.onChange();
        }, ms);
    }
}

/** Loads the history at the person's latest mark, or where it begins for them. */
async function firstAfterMark(window: TimelineWindow, isCurrent: () => boolean): Promise<HeldEvent | null> {
    const { history, scope } = window;
    const { room, receipts } = history;
    const marks = receipts.own.filter((mark) => mark.scope === scope || (scope === MAIN && mark.scope === EVERYWHERE));
    const latest = marks.sort((one, other) => one.at - other.at).at(-1)?.eventId;
    const start = latest ?? (scope === MAIN ? room.getMember(room.myUserId)?.events.member?.getId() : scope);
    if (!start || !(await window.showAround(start, isCurrent))) return null;

    for (let pages = 0; pages < PAGES_MAX && isCurrent(); pages++) {
        const first = firstUnreadIn(window.stretch, scope, receipts.own);
        if (first !== null || window.stretch.after === null) return first ?? null;

        await window.loadNewer();
    }

    return null;
}

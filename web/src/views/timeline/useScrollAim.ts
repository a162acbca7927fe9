/**
 * Keeps the list of a timeline where it belongs, while rows are measured and added.
 *
 * The list has an aim until the user scrolls away: its end, or a message. At the end it follows new messages, but only
 * until the first one that the user has not had on the screen reaches the top. So a conversation is followed, while a night's
 * messages do not scroll out of sight by themselves.
 */
import { useCallback, useEffect, useLayoutEffect, useRef, type RefObject } from "react";
import type { VirtualizerHandle } from "virtua";
import { serverNow } from "../../client/serverTime.ts";
import type { ScrollTarget } from "../../client/timeline/scrollPosition.ts";
import { eventsOf, type MessageItem, type Row } from "../../model/timeline.ts";

export const NEAR_END_PX = 20;
/** Scroll events within this time after a wheel, key or touch event are caused by the user. */
const USER_SCROLL_MS = 700;

/** An older message has waited somewhere, and more of them may follow. */
const LIVE_AGE_MAX_MS = 5_000;

/** `isLive`: the message has just been written, while the user was looking. */
type Aim = Pick<ScrollTarget, "kind" | "eventId"> & { isLive?: boolean };

const END: Aim = { kind: "end", eventId: null };

export interface ScrollAim {
    /** Call this for every input that can scroll. */
    onInput(): void;
    /** Call this for each scroll event. Returns true if the list shows the newest message, or is about to. */
    onScroll(): boolean;
    /** The user has read what the list shows, so a message that it aimed at needs no more holding. */
    onSeen(): void;
}

export const hasAttention = (): boolean => document.visibilityState === "visible" && document.hasFocus();

export const distanceToEnd = (box: HTMLElement): number => box.scrollHeight - box.scrollTop - box.clientHeight;

export function useScrollAim(
    scroller: RefObject<HTMLDivElement | null>,
    list: RefObject<VirtualizerHandle | null>,
    rows: readonly Row[],
    target: ScrollTarget | null,
    hasNewer: boolean,
): ScrollAim {
    const aim = useRef<Aim | null>(END);
    const shown = useRef({ rows, hasNewer, turn: 0 });
    const inputAt = useRef(-Infinity);

    const hasReachedEnd = useRef(false);

    const place = useCallback(() => {
        const box = scroller.current;
        if (!box || !aim.current) return;

        scrollTo(box, list.current, shown.current.rows, aim.current);
        hasReachedEnd.current = distanceToEnd(box) < NEAR_END_PX;
    }, [scroller, list]);

    useLayoutEffect(() => {
        const before = shown.current;
        const isRequested = target !== null && target.turn !== before.turn;
        const isFollowing = aim.current === END || (aim.current?.isLive && hasReachedEnd.current && hasAttention());
        const arrived = isFollowing ? firstArrival(before.rows, rows) : undefined;
        shown.current = { rows, hasNewer, turn: target?.turn ?? 0 };

        // A target can change its message when that turns out to have no row.
        if (target && (isRequested || (aim.current && "turn" in aim.current))) {
            aim.current = target.eventId === null ? END : target;
        } else if (arrived) {
            const isLive = hasAttention() && !before.hasNewer && serverNow() - arrived.at < LIVE_AGE_MAX_MS;
            aim.current = { kind: "unread", eventId: arrived.eventId, isLive };
        }
        if (isRequested) inputAt.current = -Infinity;

        place();
        const frame = requestAnimationFrame(place);

        return () => cancelAnimationFrame(frame);
    }, [rows, target, hasNewer, place]);

    // Rows get their height late, windows change their size, and the notes above the rows come and go.
    useEffect(() => {
        const box = scroller.current;
        const notes = box?.querySelector<HTMLElement>(".tl-notes");
        if (!box || !notes) return;

        let notesHeight = notes.offsetHeight;
        const observer = new ResizeObserver(() => {
            if (box.scrollTop > 0 && notes.offsetHeight !== notesHeight)
                box.scrollTop += notes.offsetHeight - notesHeight;
            notesHeight = notes.offsetHeight;
            place();
        });
        for (const element of [box, ...box.children]) observer.observe(element);

        return () => observer.disconnect();
    }, [scroller, place]);

    const onInput = useCallback(() => {
        inputAt.current = performance.now();
    }, []);

    const onScroll = useCallback(() => {
        const isAtEnd = !!scroller.current && distanceToEnd(scroller.current) < NEAR_END_PX && !shown.current.hasNewer;
        const isByUser = performance.now() - inputAt.current < USER_SCROLL_MS;

        if (isByUser || aim.current === null) aim.current = isAtEnd ? END : null;

        return isAtEnd || (aim.current === END && !shown.current.hasNewer);
    }, [scroller]);

    const onSeen = useCallback(() => {
        const box = scroller.current;
        const eventId = aim.current?.eventId;
        if (!box || !eventId || indexOf(shown.current.rows, eventId) === -1) return;

        if (distanceToEnd(box) >= NEAR_END_PX) aim.current = null;
        else if (!shown.current.hasNewer) aim.current = END;
    }, [scroller]);

    return { onInput, onScroll, onSeen };
}

function indexOf(rows: readonly Row[], eventId: string): number {
    return rows.findLastIndex((row) => eventsOf(row).includes(eventId));
}

/** The first message of somebody else that follows those that the list had. */
function firstArrival(before: readonly Row[], now: readonly Row[]): MessageItem | undefined {
    const last = before.flatMap(eventsOf).at(-1);
    const from = last === undefined ? -1 : indexOf(now, last);
    if (from === -1) return undefined;

    const messagesOf = (row: Row): readonly MessageItem[] =>
        row.row === "locked" ? row.items : row.row === "message" ? [row.item] : [];
    const messages = now.slice(from).flatMap(messagesOf);

    return messages.slice(messages.findIndex(({ eventId }) => eventId === last) + 1).find(({ own }) => !own);
}

/** The browser stops at the end, so a few unread messages are shown below the earlier ones. */
function scrollTo(box: HTMLElement, list: VirtualizerHandle | null, rows: readonly Row[], aim: Aim): void {
    if (aim.eventId === null) {
        box.scrollTop = box.scrollHeight;
        return;
    }

    const found = indexOf(rows, aim.eventId);
    if (found === -1) return;

    const index = aim.kind === "unread" && rows[found - 1]?.row === "new" ? found - 1 : found;
    const row = box.querySelector(`[data-row="${index}"]`)?.getBoundingClientRect();
    const above = aim.kind === "message" ? Math.max(0, (box.clientHeight - (row?.height ?? 0)) / 2) : 0;

    // The position of a row that is not rendered is an estimate. Measuring it leads here again.
    const top = row ? box.scrollTop + row.top - box.getBoundingClientRect().top : (list?.getItemOffset(index) ?? 0);
    if (Math.abs(top - above - box.scrollTop) >= 1) box.scrollTop = top - above;
}

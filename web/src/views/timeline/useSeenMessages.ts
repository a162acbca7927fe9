/** Tells a timeline which messages the user can see: while the page has the focus, and nothing covers them. */
import { useEffect, useRef, type RefObject } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { useStore } from "../../design/useStore.ts";
import { eventsOf, type Row } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";
import { hasAttention, NEAR_END_PX } from "./useScrollAim.ts";

/** A message counts when it is on the screen at two looks in a row, so not while the list is on its way elsewhere. */
const LOOK_INTERVAL_MS = 200;
const WAITING_LOOK_INTERVAL_MS = 2_000;
const ATTENTION_EVENTS = ["focus", "blur", "visibilitychange"];

export function useSeenMessages(
    timeline: Timeline,
    scroller: RefObject<HTMLDivElement | null>,
    rows: readonly Row[],
    onSeen: () => void,
): void {
    // A message whose key has arrived is read now.
    const missingKeys = useStore(useClient().keyring.missing);
    const latestRows = useRef(rows);
    const wake = useRef(() => {});

    useEffect(() => {
        const box = scroller.current;
        if (!box) return;

        let before: string[] = [];
        let timer: ReturnType<typeof setTimeout> | undefined;
        let later: ReturnType<typeof setTimeout> | undefined;
        const look = (): void => {
            clearTimeout(later);
            const isCovered = hasAttention() && !isUncovered(box);
            const now = hasAttention() && !isCovered ? eventsOnScreen(box, latestRows.current) : [];
            const seen = now.filter((id) => before.includes(id));
            const isSteady = seen.length === now.length && seen.length === before.length;
            [before, timer] = [now, undefined];

            const areRead = seen.length > 0 && timeline.markSeen(seen);
            if (areRead && isSteady) onSeen();
            if (isCovered || !isSteady) wake.current();
            else if (seen.length > 0 && !areRead) later = setTimeout(wake.current, WAITING_LOOK_INTERVAL_MS);
        };
        const start = (): void => {
            timer ??= setTimeout(look, LOOK_INTERVAL_MS);
        };

        const listening = new AbortController();
        const observer = new ResizeObserver(start);
        wake.current = start;
        observer.observe(box);
        box.addEventListener("scroll", start, { signal: listening.signal });
        for (const name of ATTENTION_EVENTS) addEventListener(name, start, { signal: listening.signal });

        return () => {
            clearTimeout(timer);
            clearTimeout(later);
            observer.disconnect();
            listening.abort();
        };
    }, [timeline, scroller, onSeen]);

    useEffect(() => {
        latestRows.current = rows;
        wake.current();
    }, [rows, missingKeys]);
}

/** Reports whether the user sees new messages as they arrive. */
export function useWatched(timeline: Timeline, isAtEnd: boolean): void {
    const isSynced = useStore(useClient().isUpToDate);

    useEffect(() => {
        const report = (): void => timeline.setWatched(isAtEnd && isSynced && hasAttention());
        const listening = new AbortController();

        report();
        for (const name of ATTENTION_EVENTS) addEventListener(name, report, { signal: listening.signal });

        return () => listening.abort();
    }, [timeline, isAtEnd, isSynced]);
}

/** Dialogs, alerts, calls and the lock screen all cover the middle of the list. */
function isUncovered(box: HTMLElement): boolean {
    const { left, top, width, height } = box.getBoundingClientRect();

    return box.contains(document.elementFromPoint(left + width / 2, top + height / 2));
}

/** A long message counts when its end is shown. */
function eventsOnScreen(box: HTMLElement, rows: readonly Row[]): string[] {
    const { top, bottom } = box.getBoundingClientRect();

    return [...box.querySelectorAll<HTMLElement>("[data-row]")].flatMap((element) => {
        const row = rows[Number(element.dataset.row)];
        const rect = element.getBoundingClientRect();
        const isShown = rect.bottom > top + NEAR_END_PX && rect.bottom < bottom + NEAR_END_PX && rect.top < bottom;

        return row && isShown && element.style.visibility !== "hidden" ? eventsOf(row) : [];
    });
}

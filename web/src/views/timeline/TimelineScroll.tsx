/** The virtualised list of a timeline. */
import { ArrowDown } from "lucide-react";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState, type KeyboardEvent } from "react";
import { Virtualizer, type VirtualizerHandle } from "virtua";
import type { Timeline } from "../../client/timeline/timeline.ts";
import type { RoomSummary } from "../../model/roomSummary.ts";
import { timelineRows, type Row, type TimelineItem } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { typingText } from "../rooms/RoomRow.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { TimelineRow } from "./TimelineRow.tsx";

const NEAR_END_PX = 60;
const NEAR_EDGE_PX = 1200;
/** Rows within this distance of the visible part are rendered, so that fast scrolling shows no gaps. */
const DRAWN_BEYOND_PX = 600;
const HIT_MS = 2200;
/** Scroll events within this time after a wheel, key or touch event are caused by the user. */
const USER_SCROLL_MS = 700;

const messageKey = (row: Row | undefined): string | undefined =>
    row && row.row !== "day" && row.row !== "new" ? row.key : undefined;
const firstKey = (rows: readonly Row[]): string | undefined =>
    messageKey(rows.find((row) => messageKey(row) !== undefined));
const RETRY_CHECK_MS = 2_000;

/** Returns true if rows were added or removed at the beginning, so that the scroll position has to be adjusted. */
function changedAtStart(before: readonly Row[], now: readonly Row[]): boolean {
    const [old, first] = [firstKey(before), firstKey(now)];
    if (old === undefined || old === first) return false;
    return now.some((row) => row.key === old) || before.some((row) => row.key === first);
}

/** The number of messages by others after this one. */
function countAfter(items: readonly TimelineItem[], key: string | undefined): number {
    let count = 0;
    for (let index = items.length - 1; index >= 0 && items[index]!.key !== key; index--) {
        if (items[index]!.kind === "message" && !items[index]!.own) count += 1;
    }
    return count;
}

export function TimelineScroll({
    timeline,
    room,
    thread,
}: {
    timeline: Timeline;
    room: RoomSummary;
    thread?: boolean;
}) {
    const t = useTranslation();
    const client = useClient();
    const view = useStore(timeline);
    const direct = room.kind === "person" && room.members <= 2;
    const rows = useMemo(
        () => timelineRows(view.items, view.hasNewer ? null : view.readUpTo, direct),
        [view.items, view.hasNewer, view.readUpTo, direct],
    );
    const scroller = useRef<HTMLDivElement>(null);
    const list = useRef<VirtualizerHandle>(null);
    const stick = useRef(!view.scrollTarget);
    const before = useRef<readonly Row[]>(rows);
    const [atEnd, setAtEnd] = useState(true);
    const seen = useRef(view.items.at(-1)?.key);
    const touched = useRef(0);
    const reached = useRef(0);
    const shift = changedAtStart(before.current, rows);
    useLayoutEffect(() => {
        before.current = rows;
        // If a message is requested, do not stay at the end.
        if (view.scrollTarget && view.scrollTarget.turn !== reached.current) stick.current = false;
        if (stick.current && rows.length > 0) showEnd(scroller.current, list.current, rows.length, stick);
    }, [rows, view.scrollTarget]);

    // Images that load and windows that change their size must not hide the newest message.
    useEffect(() => {
        const box = scroller.current;
        if (!box) return;
        const observer = new ResizeObserver(() => {
            if (stick.current) box.scrollTop = box.scrollHeight;
        });
        observer.observe(box);
        if (box.lastElementChild) observer.observe(box.lastElementChild);
        return () => observer.disconnect();
    }, []);

    const { hasOlder, hasNewer, loading } = view;
    const onScroll = useCallback(() => {
        const box = scroller.current;
        if (!box) return;
        const below = box.scrollHeight - box.scrollTop - box.clientHeight;
        const end = below < NEAR_END_PX && !hasNewer;
        // Only the user moves the view away from the end, not rows that are measured or added.
        if (end) stick.current = true;
        else if (performance.now() - touched.current < USER_SCROLL_MS) stick.current = false;
        setAtEnd(end || stick.current);
        timeline.setAtEnd(stick.current);
        if (end || stick.current) seen.current = timeline.getSnapshot().items.at(-1)?.key;
        if (loading) return;
        if (box.scrollTop < NEAR_EDGE_PX && hasOlder) void timeline.loadOlder();
        else if (below < NEAR_EDGE_PX && hasNewer) void timeline.loadNewer();
    }, [timeline, hasOlder, hasNewer, loading]);

    // If the rows do not fill the window, more are loaded.
    useEffect(onScroll, [onScroll, rows.length]);
    useEffect(() => {
        const timer = view.hasFailed ? setInterval(onScroll, RETRY_CHECK_MS) : undefined;
        return () => clearInterval(timer);
    }, [onScroll, view.hasFailed]);
    const hit = useScrollTarget(view.scrollTarget, rows, list, stick, reached);
    useReadReceipts(timeline, atEnd, view.items);
    useWatched(timeline, atEnd && !hasNewer);

    useEffect(() => {
        if (view.scrollToEndRequest === 0) return;
        stick.current = true;
        showEnd(scroller.current, list.current, before.current.length, stick);
    }, [view.scrollToEndRequest]);

    const toEnd = (): void => {
        timeline.jumpToEnd();
        if (!thread) void client.messages.markRead(room.id);
    };
    const hand = (): void => {
        touched.current = performance.now();
    };
    const fresh = atEnd ? 0 : countAfter(view.items, seen.current);
    return (
        <div className="tl-place">
            <div
                ref={scroller}
                className="tl"
                role="log"
                aria-live="polite"
                aria-label={room.name}
                tabIndex={0}
                onScroll={onScroll}
                onWheel={hand}
                onTouchMove={hand}
                onPointerDown={hand}
                onKeyDown={(event) => {
                    hand();
                    if (event.key === "Escape" && !event.defaultPrevented && !thread) toEnd();
                    else moveFocus(event, toEnd);
                }}
            >
                <div className="tl-space" />
                {loading && hasOlder && <p className="tl-note">{t("timeline.loadingOlder")}</p>}
                {view.hasFailed && hasOlder && !loading && <p className="tl-note">{t("errors.notLoaded")}</p>}
                {view.hasBeginning && !loading && !thread && (
                    <p className="tl-note">
                        {room.kind === "person" ? (
                            <Trans
                                of={room.members < 2 ? "timeline.notAcceptedYet" : "timeline.beginningWith"}
                                name={<Name of={room.name} />}
                            />
                        ) : (
                            <Trans of="timeline.beginning" name={<Name of={room.name} />} />
                        )}
                    </p>
                )}
                <Virtualizer ref={list} scrollRef={scroller} shift={shift} bufferSize={DRAWN_BEYOND_PX}>
                    {rows.map((row) => (
                        <TimelineRow
                            key={row.key}
                            row={row}
                            timeline={timeline}
                            hit={hit !== null && row.row === "message" && row.item.eventId === hit}
                        />
                    ))}
                </Virtualizer>
            </div>
            {/* The button covers messages: scroll them when the wheel is used on it. */}
            {(!atEnd || hasNewer) && (
                <Button
                    className={fresh > 0 && !hasNewer ? "to-end" : "to-end quiet"}
                    onClick={toEnd}
                    onWheel={(event) => {
                        hand();
                        scroller.current?.scrollBy({ top: event.deltaY });
                    }}
                >
                    <ArrowDown className="i s" aria-hidden="true" />
                    <span>
                        {fresh > 0 && !hasNewer ? t("timeline.newCount", { count: fresh }) : t("timeline.toEnd")}
                    </span>
                </Button>
            )}
            <div className="typing" aria-live="off">
                {!thread && view.typing.length > 0 && typingText(t, view.typing)}
            </div>
        </div>
    );
}

/** Scrolls to the very end, including rows that are only measured now. */
function showEnd(
    box: HTMLDivElement | null,
    list: VirtualizerHandle | null,
    count: number,
    stick: React.RefObject<boolean>,
): void {
    list?.scrollToIndex(count - 1, { align: "end" });
    const down = (): void => {
        if (box && stick.current) box.scrollTop = box.scrollHeight;
    };
    down();
    requestAnimationFrame(down);
}

/** Arrow keys move from message to message. The timeline has a single tab stop. */
function moveFocus(event: KeyboardEvent<HTMLDivElement>, toEnd: () => void): void {
    const target = event.target as HTMLElement;
    const box = event.currentTarget;
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    if (target !== box && !target.matches("article")) return;
    if (event.key === "End") return toEnd();
    if (event.key !== "ArrowUp" && event.key !== "ArrowDown" && event.key !== "Home") return;
    const messages = [...box.querySelectorAll<HTMLElement>("article.msg")];
    const at = messages.indexOf(target);
    const next =
        event.key === "Home"
            ? messages[0]
            : at < 0
              ? messages.at(-1)
              : messages[at + (event.key === "ArrowUp" ? -1 : 1)];
    if (!next) return;
    event.preventDefault();
    next.focus();
}

/** Scrolls to the requested message, and returns the one to highlight. */
function useScrollTarget(
    goal: { eventId: string; turn: number } | null,
    rows: readonly Row[],
    list: React.RefObject<VirtualizerHandle | null>,
    stick: React.RefObject<boolean>,
    done: React.RefObject<number>,
): string | null {
    const [hit, setHit] = useState<string | null>(null);
    useEffect(() => {
        if (!goal || goal.turn === done.current) return;
        const index = rows.findIndex((row) => row.row === "message" && row.item.eventId === goal.eventId);
        if (index < 0) return;
        done.current = goal.turn;
        stick.current = false;
        const show = (): void => list.current?.scrollToIndex(index, { align: "center" });
        show();
        // The position of rows that were never measured is an estimate: scroll again after they are rendered.
        requestAnimationFrame(() => requestAnimationFrame(show));
        setHit(goal.eventId);
    }, [goal, rows, list, stick, done]);
    useEffect(() => {
        if (hit === null) return;
        const timer = setTimeout(() => setHit(null), HIT_MS);
        return () => clearTimeout(timer);
    }, [hit]);
    return hit;
}

/** Marks visible messages as read while the page has the focus, and no dialog covers them. */
function useReadReceipts(timeline: Timeline, atEnd: boolean, items: readonly TimelineItem[]): void {
    const client = useClient();
    const edits = useMemo(
        () => JSON.stringify(items.flatMap((item) => (item.kind === "message" && item.edited ? [item.content] : []))),
        [items],
    );
    // A message whose key has arrived is read now.
    const missingKeys = useStore(client.keyring.missing);
    useEffect(() => {
        if (!atEnd) return;
        const { roomId, threadId } = timeline;
        const read = (): void => {
            if (document.visibilityState !== "visible" || !document.hasFocus()) return;
            clearTimeout(timer);
            if (document.querySelector(".dlg-back")) timer = setTimeout(read, 300);
            else void client.messages.markRead(roomId, threadId);
        };
        let timer = setTimeout(read, 300);
        addEventListener("focus", read);
        return () => {
            clearTimeout(timer);
            removeEventListener("focus", read);
        };
    }, [client, timeline, atEnd, items.length, edits, missingKeys]);
}

/** Reports whether the user sees new messages as they arrive. */
function useWatched(timeline: Timeline, atEnd: boolean): void {
    const synced = useStore(useClient().synced);
    useEffect(() => {
        const report = (): void =>
            timeline.setWatched(atEnd && synced && document.visibilityState === "visible" && document.hasFocus());
        report();
        const changes = ["focus", "blur", "visibilitychange"];
        for (const name of changes) addEventListener(name, report);
        return () => {
            for (const name of changes) removeEventListener(name, report);
            timeline.setWatched(false);
        };
    }, [timeline, atEnd, synced]);
}

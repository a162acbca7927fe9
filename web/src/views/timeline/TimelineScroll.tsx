/** The virtualised list of a timeline. */
import { ArrowDown } from "lucide-react";
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, useState, type KeyboardEvent } from "react";
import { Virtualizer, type CustomItemComponentProps, type VirtualizerHandle } from "virtua";
import type { ScrollTarget } from "../../client/timeline/scrollPosition.ts";
import type { Timeline, TimelineView } from "../../client/timeline/timeline.ts";
import { formatCount, type RoomSummary } from "../../model/roomSummary.ts";
import { timelineRows, type Row } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { typingText } from "../rooms/RoomRow.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { CatchUp } from "./CatchUp.tsx";
import { showMessage } from "./showMessage.ts";
import { TimelineRow } from "./TimelineRow.tsx";
import { distanceToEnd, useScrollAim } from "./useScrollAim.ts";
import { useSeenMessages, useWatched } from "./useSeenMessages.ts";
import "./catchUp.css";

const NEAR_EDGE_PX = 1200;
/** Rows within this distance of the visible part are rendered, so that fast scrolling shows no gaps. */
const DRAWN_BEYOND_PX = 600;
const HIT_MS = 2200;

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

/** On a phone, a thread or the details take the place of their room, which then continues where it was. */
let covered: Timeline | null = null;

function isInRoom(roomId: string | undefined): boolean {
    const route = router.getSnapshot();

    return route.page === "chats" && route.room === roomId;
}

router.subscribe(() => {
    if (!isInRoom(covered?.roomId)) covered = null;
});

function RowBox({ index, style, children, ref }: CustomItemComponentProps) {
    return (
        <div ref={ref} style={style} data-row={index}>
            {children}
        </div>
    );
}

interface Props {
    timeline: Timeline;
    room: RoomSummary;
    /** The message that the address names. */
    event?: string;
}

export function TimelineScroll({ timeline, room, event }: Props) {
    const t = useTranslation();
    const view = useStore(timeline);
    const thread = timeline.threadId !== null;
    const direct = room.kind === "person" && room.members <= 2;
    const { hasOlder, hasNewer, loading, isOpening, failed } = view;
    const rows = useMemo(
        () => (isOpening ? [] : timelineRows(view.items, view.firstNew, direct)),
        [view.items, view.firstNew, isOpening, direct],
    );
    const scroller = useRef<HTMLDivElement>(null);
    const list = useRef<VirtualizerHandle>(null);
    const before = useRef<readonly Row[]>(rows);
    const [atEnd, setAtEnd] = useState(true);
    const shift = changedAtStart(before.current, rows);
    useLayoutEffect(() => {
        before.current = rows;
    }, [rows]);

    useLayoutEffect(() => {
        timeline.show(covered === timeline);
        return () => {
            if (!timeline.threadId) covered = isInRoom(timeline.roomId) ? timeline : null;
            timeline.hide();
        };
    }, [timeline]);
    useLayoutEffect(() => {
        if (event) void showMessage(timeline, event, "replace");
    }, [timeline, event]);

    const aim = useScrollAim(scroller, list, rows, view.scrollTarget, hasNewer);
    const onScroll = useCallback(() => {
        const box = scroller.current;
        if (!box) return;
        setAtEnd(aim.onScroll());
        if (loading || isOpening) return;
        if (hasNewer && distanceToEnd(box) < NEAR_EDGE_PX) void timeline.loadNewer();
        if (hasOlder && box.scrollTop < NEAR_EDGE_PX) void timeline.loadOlder();
    }, [timeline, aim.onScroll, hasOlder, hasNewer, loading, isOpening]);

    // If the rows do not fill the window, more are loaded.
    useEffect(onScroll, [onScroll, view]);
    useEffect(() => {
        const timer = failed ? setInterval(onScroll, RETRY_CHECK_MS) : undefined;
        return () => clearInterval(timer);
    }, [onScroll, failed]);
    const hit = useHighlight(view.scrollTarget);
    // Corrections stay marked during the visit, because several can come onto the screen at once.
    const [corrected] = useState(() => new Set<string | null>());
    for (const eventId of view.corrections) corrected.add(eventId);
    useSeenMessages(timeline, scroller, rows, aim.onSeen);
    useWatched(timeline, atEnd && !hasNewer && !isOpening);

    const toEnd = (): void => timeline.jumpToEnd();
    const { count, isLowerBound } = view.unread;
    return (
        <div className="tl-place">
            {view.isSeeking && !isOpening && (
                <p className="tl-note" role="status">
                    {t(view.isUnproven ? "timeline.unproven" : "timeline.unreadNotLoaded")}
                </p>
            )}
            <div className="tl-list">
                <div
                    ref={scroller}
                    className="tl"
                    role="log"
                    aria-live="polite"
                    aria-label={room.name}
                    tabIndex={0}
                    onScroll={onScroll}
                    onWheel={aim.onInput}
                    onTouchMove={aim.onInput}
                    onPointerDown={aim.onInput}
                    onKeyDown={(event) => {
                        aim.onInput();
                        if (event.key === "Escape" && !event.defaultPrevented && !thread) toEnd();
                        else moveFocus(event, toEnd);
                    }}
                >
                    <div className="tl-space" />
                    <div className="tl-notes">
                        <NoteAbove view={view} room={thread ? null : room} />
                    </div>
                    <Virtualizer
                        ref={list}
                        scrollRef={scroller}
                        shift={shift}
                        bufferSize={DRAWN_BEYOND_PX}
                        item={RowBox}
                    >
                        {rows.map((row) => (
                            <TimelineRow
                                key={row.key}
                                row={row}
                                timeline={timeline}
                                hit={hit !== null && row.row === "message" && row.item.eventId === hit}
                                isCorrected={row.row === "message" && corrected.has(row.item.eventId)}
                            />
                        ))}
                    </Virtualizer>
                </div>
                {/* The button covers messages: scroll them when the wheel is used on it. */}
                {(!atEnd || hasNewer) && !isOpening && (
                    <Button
                        className={count > 0 ? "to-end" : "to-end quiet"}
                        title={t("timeline.toEnd")}
                        onClick={toEnd}
                        onWheel={(event) => {
                            aim.onInput();
                            scroller.current?.scrollBy({ top: event.deltaY });
                        }}
                    >
                        <ArrowDown className="i s" aria-hidden="true" />
                        <span>
                            {count > 0
                                ? t("timeline.unreadNumber", { count, number: formatCount(count, isLowerBound) })
                                : t("timeline.toEnd")}
                        </span>
                    </Button>
                )}
            </div>
            {view.isUnproven && !view.isSeeking && <p className="tl-note">{t("timeline.unproven")}</p>}
            {failed === "newer" && hasNewer && <p className="tl-note">{t("timeline.newerNotLoaded")}</p>}
            <div className="typing" aria-live="off">
                {!thread && view.typing.length > 0 && typingText(t, view.typing)}
            </div>
            <CatchUp timeline={timeline} view={view} isAtEnd={atEnd} />
        </div>
    );
}

/** What precedes the first row. `room` is null in a thread. */
function NoteAbove({ view, room }: { view: TimelineView; room: RoomSummary | null }) {
    const t = useTranslation();

    if (view.isOpening) return <p className="tl-note late">{t("timeline.opening")}</p>;
    if (view.hasOlder && view.loading) return <p className="tl-note">{t("timeline.loadingOlder")}</p>;
    if (view.hasOlder && view.failed) return <p className="tl-note">{t("errors.notLoaded")}</p>;
    if (!view.hasBeginning || !room) return null;

    const beginningWith = room.members < 2 ? "timeline.notAcceptedYet" : "timeline.beginningWith";
    return (
        <p className="tl-note">
            <Trans of={room.kind === "person" ? beginningWith : "timeline.beginning"} name={<Name of={room.name} />} />
        </p>
    );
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

/** The message to highlight, for a moment after a jump. */
function useHighlight(target: ScrollTarget | null): string | null {
    const [expired, setExpired] = useState(0);
    const turn = target?.turn ?? 0;
    useEffect(() => {
        const timer = setTimeout(() => setExpired(turn), HIT_MS);
        return () => clearTimeout(timer);
    }, [turn]);
    return target?.kind === "message" && turn !== expired ? target.eventId : null;
}

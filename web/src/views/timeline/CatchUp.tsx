/** Below a timeline: what is left to read, each one press away. */
import { ArrowRight, ArrowUp, AtSign, MessageSquareText, Pencil } from "lucide-react";
import { useEffect, useState } from "react";
import type { Timeline, TimelineView } from "../../client/timeline/timeline.ts";
import { useStore } from "../../design/useStore.ts";
import { formatCount, nextUnreadRoom } from "../../model/roomSummary.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { showMessage } from "./showMessage.ts";

/** A message that arrives on the screen is read sooner, and needs no button. */
const BUTTON_DELAY_MS = 800;

export function CatchUp({ timeline, view, isAtEnd }: { timeline: Timeline; view: TimelineView; isAtEnd: boolean }) {
    const t = useTranslation();
    const rooms = useStore(useClient().rooms);
    const { roomId: room, threadId } = timeline;
    const [mention] = view.mentions;
    const hasMention = useHasLasted(mention !== undefined) || (!!mention && (!isAtEnd || mention.root !== threadId));
    const thread = view.threads.find(({ root }) => !view.mentions.some((one) => one.root === root));
    const replies = view.threads.reduce((sum, { count }) => sum + count, 0);
    const next = threadId === null ? nextUnreadRoom(rooms, room) : undefined;

    const { count, isLowerBound, isSkipped } = view.unread;
    const isBehind = useHasLasted(isSkipped);
    const [correction] = view.corrections;
    // Later, the button would cover messages that count as seen.
    const isFarAway = !isAtEnd && correction !== view.scrollTarget?.eventId;
    const hasCorrection = useHasLasted(correction !== undefined) || (!!correction && isFarAway);

    if (view.isOpening || (!hasMention && !thread && !next && !isBehind && !hasCorrection)) return null;

    return (
        <div className="catch-up">
            {hasCorrection && correction && (
                <button type="button" className="chip on" onClick={() => void showMessage(timeline, correction)}>
                    <Pencil className="i s" aria-hidden="true" />
                    {t("timeline.toCorrection")}
                    {view.corrections.length > 1 && <b>{formatCount(view.corrections.length)}</b>}
                </button>
            )}
            {isBehind && !isAtEnd && (
                <button type="button" className="chip" onClick={() => timeline.jumpToFirstUnread()}>
                    {t("timeline.continueReading")}
                </button>
            )}
            {isBehind && isAtEnd && (
                <>
                    <button type="button" className="chip on" onClick={() => timeline.jumpToFirstUnread()}>
                        <ArrowUp className="i s" aria-hidden="true" />
                        {t("timeline.unreadNumber", { count, number: formatCount(count, isLowerBound) })}
                    </button>
                    <button type="button" className="chip" onClick={() => timeline.jumpToEnd()}>
                        {t("timeline.markRead")}
                    </button>
                </>
            )}
            {hasMention && mention && (
                <button type="button" className="chip on" onClick={() => void showMessage(timeline, mention.eventId)}>
                    <AtSign className="i s" aria-hidden="true" />
                    {t("timeline.nextMention")}
                    {view.mentions.length > 1 && <b>{formatCount(view.mentions.length)}</b>}
                </button>
            )}
            {thread && (
                <Link to={{ page: "chats", room, panel: "thread", thread: thread.root }} className="chip on">
                    <MessageSquareText className="i s" aria-hidden="true" />
                    {t("timeline.unreadReplies", { count: replies })}
                </Link>
            )}
            {next && (
                <Link to={{ page: "chats", room: next.id }} className="chip next-chat">
                    {t("timeline.nextChat")}
                    <ArrowRight className="i s" aria-hidden="true" />
                </Link>
            )}
        </div>
    );
}

function useHasLasted(is: boolean): boolean {
    const [hasLasted, setHasLasted] = useState(false);

    useEffect(() => {
        if (!is) return setHasLasted(false);

        const timer = setTimeout(() => setHasLasted(true), BUTTON_DELAY_MS);

        return () => clearTimeout(timer);
    }, [is]);

    return is && hasLasted;
}

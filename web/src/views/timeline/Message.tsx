/** A message with avatar, time and delivery status. */
import { memo, Suspense, useRef, useState, type KeyboardEvent, type PointerEvent } from "react";
import { archive, isArchiveAccount } from "../../client/compliance/status.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { isAlertService, isHook } from "../../model/names.ts";
import { clockTime, exactTime, sameDay, shortDate } from "../../model/time.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { Name } from "../../design/Name.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { showPerson } from "../people/personStore.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { preferences } from "../preferences.ts";
import { MessageShield, UnencryptedShield } from "../security/MessageShield.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { useLongPress } from "../useLongPress.ts";
import { actionsFor } from "./actions.tsx";
import { CriticalCard } from "./CriticalCard.tsx";
import { MessageBody } from "./MessageBody.tsx";
import { DeliveryLine, DeliveryMark } from "./DeliveryStatus.tsx";
import { MessageBar } from "./MessageBar.tsx";
import { overlay, anchorAt } from "./overlays.ts";
import { Quote } from "./Quote.tsx";
import { Reactions } from "./Reactions.tsx";
import { ThreadLine } from "./ThreadLine.tsx";
import { useSwipeToReply } from "./useSwipeToReply.ts";
import { SiteTag } from "../sites/SiteTag.tsx";
import { UrgencyMark } from "./UrgencyMark.tsx";
import { lazy } from "../lazy.tsx";

const WrittenPlace = lazy(() => import("./WrittenPlace.tsx"));

interface Props {
    item: MessageItem;
    first: boolean;
    last: boolean;
    timeline: Timeline;
    hit?: boolean;
    /** The user has read an earlier text. */
    isCorrected?: boolean;
}

/** Pointer, keyboard and long-press events of a message. */
function useMessageEvents(item: MessageItem, timeline: Timeline) {
    const client = useClient();
    const [active, setActive] = useState(false);
    /**
     * True if the message was focused with the pointer. Then typing starts a new message, instead of triggering
     * shortcuts.
     */
    const pointed = useRef(false);
    const down = useRef(false);
    const actions = active ? actionsFor(client, timeline, item) : [];
    const openSheet = (): void => {
        const all = actionsFor(client, timeline, item);
        if (all.length === 0) return;
        const react = all.some((one) => one.id === "react")
            ? (key: string) => client.messages.react(timeline.roomId, item, key)
            : null;
        overlay.set({ kind: "sheet", actions: all, react });
    };
    const longPress = useLongPress(openSheet);
    const swipe = useSwipeToReply(() =>
        actionsFor(client, timeline, item)
            .find((one) => one.id === "reply")
            ?.run(anchorAt(document.body)),
    );
    return {
        active,
        actions,
        on: {
            onPointerEnter: (event: PointerEvent) => event.pointerType !== "touch" && setActive(true),
            onPointerLeave: (event: PointerEvent) => {
                down.current = false;
                event.pointerType !== "touch" && setActive(event.currentTarget.contains(document.activeElement));
            },
            onFocus: (event: React.FocusEvent) => {
                if (event.target === event.currentTarget) pointed.current = down.current;
                setActive(true);
            },
            onBlur: (event: React.FocusEvent) =>
                !event.currentTarget.contains(event.relatedTarget) &&
                !event.currentTarget.matches(":hover") &&
                setActive(false),
            onPointerDown: (event: PointerEvent<HTMLElement>) => {
                pointed.current = down.current = true;
                longPress.onPointerDown(event);
                swipe.onPointerDown(event);
            },
            onPointerMove: (event: PointerEvent<HTMLElement>) => {
                longPress.onPointerMove(event);
                swipe.onPointerMove(event);
            },
            onPointerUp: (event: PointerEvent<HTMLElement>) => {
                down.current = false;
                longPress.onPointerUp();
                swipe.onPointerUp(event);
            },
            onPointerCancel: (event: PointerEvent<HTMLElement>) => {
                down.current = false;
                longPress.onPointerCancel();
                swipe.onPointerCancel(event);
            },
            onTouchEnd: longPress.onTouchEnd,
            onClickCapture: longPress.onClickCapture,
            onKeyDown: (event: KeyboardEvent<HTMLElement>) => {
                // Single letters are only shortcuts while the message itself has the focus.
                if (pointed.current || (!preferences.getSnapshot().singleKeys && event.key.length === 1)) return;
                if (event.target !== event.currentTarget || event.ctrlKey || event.metaKey || event.altKey) return;
                const found = actionsFor(client, timeline, item).find(
                    (one) => one.key === event.key || (one.key === "Delete" && event.key === "Backspace"),
                );
                if (!found) return;
                event.preventDefault();
                found.run(anchorAt(event.currentTarget.querySelector(".bd") ?? event.currentTarget));
            },
        },
    };
}

function LateArrival({ sentAt, arrivedAt }: { sentAt: number; arrivedAt: number }) {
    const t = useTranslation();
    const language = useLanguage();
    const times = { sent: clockTime(sentAt, language), time: clockTime(arrivedAt, language) };
    return (
        <div className="xs dim arrived-later">
            {sameDay(sentAt, arrivedAt)
                ? t("sites.arrivedLater", times)
                : t("sites.arrivedDaysLater", { ...times, date: shortDate(sentAt, language) })}
        </div>
    );
}

export const Message = memo(function Message({ item, first, last, timeline, hit, isCorrected }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const phone = useMedia(PHONE);
    const ownUserId = useClient().session.userId;
    // The archive cannot encrypt its notice. The client shows its own text, so that no warning is needed.
    const sealed = useStore(archive);
    const isArchiveNotice = isArchiveAccount(sealed, item.sender.id) && item.bypassesEncryption;
    const { active, actions, on } = useMessageEvents(item, timeline);
    const state = item.state === "waiting" ? "wait" : item.state === "refused" ? "fail" : "";
    const classes = [
        "msg",
        first ? "first" : "",
        last ? "last" : "",
        item.own ? "own" : "",
        item.mentionsMe ? "named" : "",
        active && actions.length > 0 ? "hov" : "",
        hit ? "hit" : "",
        state,
    ]
        .filter(Boolean)
        .join(" ");
    const time = <time title={exactTime(item.at, language)}>{clockTime(item.at, language)}</time>;
    return (
        <article
            className={classes}
            tabIndex={-1}
            data-event={item.eventId ?? undefined}
            aria-label={`${item.own ? t("timeline.you") : item.sender.name}, ${clockTime(item.at, language)}`}
            {...on}
        >
            {first ? (
                <MxcAvatar id={item.sender.id} name={item.sender.name} mxc={item.sender.avatar} />
            ) : (
                // Visible under the pointer.
                !phone && <span className="later">{time}</span>
            )}
            <div className="bd">
                {first && (
                    <header className="who">
                        {item.own ? (
                            t("timeline.you")
                        ) : (
                            // Not focusable, because the timeline has a single tab stop. The message's menu contains
                            // the same action.
                            <button
                                type="button"
                                className="who-name"
                                tabIndex={-1}
                                onClick={() => showPerson(item.sender.id, timeline.roomId)}
                            >
                                <Name of={item.sender.name} />
                            </button>
                        )}
                        <SiteTag userId={item.sender.id} />
                        {isHook(item.sender.id, ownUserId) && <span className="tag">{t("timeline.app")}</span>}
                        <span>{time}</span>
                    </header>
                )}
                {item.replyTo && <Quote eventId={item.replyTo} timeline={timeline} />}
                {item.priority === "urgent" && !isAlertService(item.sender.id) && <UrgencyMark urgency="urgent" />}
                {isArchiveNotice ? (
                    <p>
                        {t(sealed?.user_id === item.sender.id ? "classes.archiveNotice" : "classes.supervisedNotice")}
                    </p>
                ) : item.priority === "critical" ? (
                    <CriticalCard item={item} timeline={timeline}>
                        <MessageBody item={item} timeline={timeline} />
                    </CriticalCard>
                ) : (
                    <MessageBody item={item} timeline={timeline} />
                )}
                {item.edited && <span className={isCorrected ? "tag urgent" : "xs dim"}> {t("timeline.edited")}</span>}
                {item.arrivedAt && <LateArrival sentAt={item.at} arrivedAt={item.arrivedAt} />}
                {item.marks && (
                    <Suspense fallback={null}>
                        <WrittenPlace item={item} timeline={timeline} />
                    </Suspense>
                )}
                {item.encrypted && item.eventId && <MessageShield roomId={timeline.roomId} eventId={item.eventId} />}
                {item.bypassesEncryption && !isArchiveNotice && <UnencryptedShield />}
                <Reactions item={item} timeline={timeline} />
                {item.thread && item.eventId && (
                    <ThreadLine roomId={timeline.roomId} root={item.eventId} thread={item.thread} />
                )}
                <DeliveryLine item={item} last={last} />
            </div>
            <div className="mg">
                <DeliveryMark item={item} />
            </div>
            {active && !phone && <MessageBar actions={actions} />}
        </article>
    );
});

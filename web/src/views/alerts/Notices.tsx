/** What the alert service tells this user besides alerts. Showing the page marks all its messages as read. */
import { useEffect, useRef, useState } from "react";
import type { ServiceMessage } from "../../client/alerts/notices.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { logged } from "../../model/failureLog.ts";
import { dateAndTime } from "../../model/time.ts";
import { useServiceMessages } from "../data/useAlerts.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { RoomIdContext } from "../state/RoomIdContext.ts";
import { MessageText } from "../timeline/MessageText.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

/** Notices stay new until the page is left. */
export function useNotices(): { fresh: ServiceMessage[]; earlier: ServiceMessage[] } {
    const notices = useStore(useServiceMessages()).all.filter(({ card }) => !card);
    const [wereUnread, setWereUnread] = useState<readonly string[]>([]);
    const added = notices.filter(({ id, isUnread }) => isUnread && !wereUnread.includes(id));
    if (added.length > 0) setWereUnread([...wereUnread, ...added.map(({ id }) => id)]);

    return {
        fresh: notices.filter(({ id }) => wereUnread.includes(id)),
        earlier: notices.filter(({ id }) => !wereUnread.includes(id)),
    };
}

/** Open alerts can push notices off the screen, so they are only read when the last one has been on it. */
export function FreshNotices({ notices }: { notices: readonly ServiceMessage[] }) {
    const store = useServiceMessages();
    const { all, isSearching } = useStore(store);
    const list = useRef<HTMLDivElement>(null);
    const newestUnread = all.find(({ isUnread }) => isUnread)?.id;
    const count = notices.length;

    useEffect(() => {
        if (!newestUnread || isSearching) return undefined;

        let wasShown = count === 0;
        const markRead = (): void => {
            if (wasShown && document.visibilityState === "visible" && document.hasFocus())
                store.markRead().catch(logged("notices"));
        };
        const observer = new IntersectionObserver((seen) => {
            wasShown = seen.some(({ isIntersecting }) => isIntersecting);
            markRead();
        });

        if (list.current?.lastElementChild) observer.observe(list.current.lastElementChild);
        markRead();
        addEventListener("focus", markRead);
        return () => {
            observer.disconnect();
            removeEventListener("focus", markRead);
        };
    }, [store, newestUnread, isSearching, count]);

    if (count === 0) return null;
    return (
        <div ref={list} className="al-form">
            {notices.map((notice) => (
                <Notice key={notice.id} notice={notice} isNew />
            ))}
        </div>
    );
}

function Notice({ notice, isNew }: { notice: ServiceMessage; isNew?: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <article className="card al-box al-narrow al-notice">
            <p className="row wrap sm muted">
                {isNew && <span className="tag info">{t("alerts.newNotice")}</span>}
                {dateAndTime(notice.at, language)}
            </p>
            <RoomIdContext value={notice.roomId}>
                <MessageText body={notice.text} html={null} />
            </RoomIdContext>
        </article>
    );
}

export function EarlierNotices({ notices }: { notices: readonly ServiceMessage[] }) {
    const t = useTranslation();
    const store = useServiceMessages();
    const { hasOlder } = useStore(store);
    const action = useAsyncAction();
    if (notices.length === 0 && !hasOlder) return null;

    return (
        <details className="al-details al-narrow">
            <summary>{t("alerts.earlierNotices")}</summary>
            <div className="al-form">
                {notices.map((notice) => (
                    <Notice key={notice.id} notice={notice} />
                ))}
                <ErrorLine error={action.error} />
                {hasOlder && (
                    <Button busy={action.busy} onClick={() => void action.run(() => store.loadOlder())}>
                        {t("alerts.olderNotices")}
                    </Button>
                )}
            </div>
        </details>
    );
}

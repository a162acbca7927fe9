/** What the alert service tells this user besides alerts. Showing the page marks all its messages as read. */
import { useEffect, useState } from "react";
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
    const store = useServiceMessages();
    const { all, isSearching } = useStore(store);
    const [wereUnread, setWereUnread] = useState<readonly string[]>([]);
    const added = all.filter(({ id, isUnread }) => isUnread && !wereUnread.includes(id));
    if (added.length > 0) setWereUnread([...wereUnread, ...added.map(({ id }) => id)]);

    const newestUnread = all.find(({ isUnread }) => isUnread)?.id;
    useEffect(() => {
        if (!newestUnread || isSearching) return undefined;

        const markRead = (): void => {
            if (document.visibilityState === "visible" && document.hasFocus())
                store.markRead().catch(logged("notices"));
        };
        markRead();
        addEventListener("focus", markRead);
        return () => removeEventListener("focus", markRead);
    }, [store, newestUnread, isSearching]);

    const notices = all.filter(({ card }) => !card);
    return {
        fresh: notices.filter(({ id }) => wereUnread.includes(id)),
        earlier: notices.filter(({ id }) => !wereUnread.includes(id)),
    };
}

export function Notice({ notice, isNew }: { notice: ServiceMessage; isNew?: boolean }) {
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

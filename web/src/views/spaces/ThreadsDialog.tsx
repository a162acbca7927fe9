/** The threads in which the user has taken part, the most recent first. */
import { useState } from "react";
import { fetchOwnThreads, joinedChats } from "../../client/rooms/allChats.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { dateAndTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { router } from "../router.ts";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";

const FIRST_LIMIT = 30;

export default function ThreadsDialog({ onClose }: { onClose: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const [limit, setLimit] = useState(FIRST_LIMIT);
    const { value, error } = useServerData(wholeClient, String(limit), () => fetchOwnThreads(client, limit));
    const open = (room: string, thread: string): void => {
        onClose();
        router.go({ page: "chats", room, panel: "thread", thread });
    };
    return (
        <Dialog title={t("messages.threads")} closeLabel={t("shell.close")} onClose={onClose}>
            <ErrorLine error={error} />
            <p className="hint" role="status">
                {value
                    ? t("messages.threadsScope", { searched: value.searched, all: joinedChats(client).length })
                    : t("timeline.opening")}
            </p>
            {value?.threads.length === 0 && <p>{t("messages.noThreads")}</p>}
            {value?.threads.map(({ room, root, isUnread }) => (
                <button
                    key={root.key}
                    type="button"
                    className="own-thread"
                    onClick={() => open(room.id, root.eventId!)}
                >
                    <span className="row sm">
                        <Name of={room.name} className="b ell grow" />
                        {isUnread && <span className="tag">{t("rooms.unread")}</span>}
                        <time className="dim nowrap">{dateAndTime(root.thread?.lastAt ?? root.at, language)}</time>
                    </span>
                    <MessageSummary item={root} />
                </button>
            ))}
            {value?.hasMore && <Button onClick={() => setLimit(limit * 3)}>{t("messages.older")}</Button>}
        </Dialog>
    );
}

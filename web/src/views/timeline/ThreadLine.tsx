/** The link to a thread, below its first message. */
import { AtSign } from "lucide-react";
import { formatCount } from "../../model/roomSummary.ts";
import { serverNow } from "../../client/serverTime.ts";
import type { ThreadSummary as Line } from "../../model/timeline.ts";
import { listTime } from "../../model/time.ts";
import { Link } from "../Link.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";

export function ThreadLine({ roomId, root, thread }: { roomId: string; root: string; thread: Line }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <Link to={{ page: "chats", room: roomId, panel: "thread", thread: root }} className="thr">
            <span className="avs">
                {thread.people.map((one) => (
                    <MxcAvatar key={one.id} id={one.id} name={one.name} mxc={one.avatar} size="x" />
                ))}
            </span>
            <b>{t("timeline.replies", { count: thread.count })}</b>{" "}
            {t("timeline.repliesLast", { time: listTime(thread.lastAt, serverNow(), language) })}
            {!!thread.unread && (
                <span className={thread.mentionsMe ? "badge" : "badge quiet"}>
                    {thread.mentionsMe && (
                        <AtSign className="i badge-icon" role="img" aria-label={t("timeline.mentionsYou")} />
                    )}
                    {t("timeline.unreadNumber", { count: thread.unread, number: formatCount(thread.unread) })}
                </span>
            )}
        </Link>
    );
}

/** The mentions of the user and the replies to them, in place of the list of chats. Each leads to its message. */
import { AtSign, MessageSquareText, Reply } from "lucide-react";
import { Fragment } from "react";
import { mentionsOf, type MentionEntry } from "../../client/history/mentions.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { listTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { routeTo } from "../timeline/showMessage.ts";
import { Trans } from "../Trans.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import "./mentions.css";

const UNCHECKED_SHOWN_MAX = 5;

const REASONS = {
    mention: [AtSign, "messages.mentionsYou"],
    reply: [Reply, "messages.repliesToYou"],
    thread: [MessageSquareText, "messages.inYourThread"],
} as const satisfies Record<MentionEntry["reason"], readonly [unknown, TranslationKey]>;

export default function MentionList({ now }: { now: number }) {
    const t = useTranslation();
    const client = useClient();
    const mentions = mentionsOf(client);
    const { entries, isSearching, unchecked, hasFailed, hasOlder } = useStore(mentions);
    const isSynced = useStore(client.synced);

    return (
        <div className="mentions">
            {unchecked.length > 0 && (
                <p className="sm mentions-note">
                    {t("messages.mentionsUnchecked")}{" "}
                    {unchecked.slice(0, UNCHECKED_SHOWN_MAX).map((room, index) => (
                        <Fragment key={room}>
                            {index > 0 && ", "}
                            <Link to={{ page: "chats", room }}>
                                <Name of={client.rooms.find(room)?.name ?? "…"} />
                            </Link>
                        </Fragment>
                    ))}
                    {unchecked.length > UNCHECKED_SHOWN_MAX && ", …"}
                </p>
            )}
            {[true, false].map((isUnread) => {
                const part = entries.filter((entry) => entry.isUnread === isUnread);

                return (
                    part.length > 0 && (
                        <section key={String(isUnread)}>
                            <h2 className="sec in-list">{t(isUnread ? "rooms.unread" : "messages.mentionsRead")}</h2>
                            <ul>
                                {part.map((entry) => (
                                    <Entry key={entry.item.eventId} entry={entry} now={now} />
                                ))}
                            </ul>
                        </section>
                    )
                );
            })}
            {entries.length === 0 && isSynced && !isSearching && (
                <EmptyState title={t("messages.noMentions")}>{t("messages.noMentionsText")}</EmptyState>
            )}
            <p className="sm dim mentions-note" role="status">
                {isSearching || !isSynced ? t("messages.mentionsSearching") : hasFailed && t("errors.notLoaded")}
            </p>
            {(hasOlder || hasFailed) && !isSearching && (
                <Button onClick={() => mentions.lookFurtherBack()}>{t("messages.older")}</Button>
            )}
        </div>
    );
}

function Entry({ entry: { roomId, item, reason, isUnread }, now }: { entry: MentionEntry; now: number }) {
    const t = useTranslation();
    const language = useLanguage();
    const room = useClient().rooms.find(roomId);
    const [Icon, label] = REASONS[reason];
    const sender = <Name of={item.sender.name} />;

    return (
        <li>
            <Link
                to={routeTo(roomId, { eventId: item.eventId!, root: item.threadRoot })}
                className={isUnread ? "rrow mention un" : "rrow mention"}
            >
                <MxcAvatar id={item.sender.id} name={item.sender.name} mxc={item.sender.avatar} />
                <span className="mid">
                    <span className="nm">
                        <Name of={room?.name ?? item.sender.name} className="ell" />
                    </span>
                    <span className="pv">
                        <Trans of="rooms.other" name={sender} text={<MessageSummary item={item} />} />
                    </span>
                </span>
                <span className="meta">
                    <time>{listTime(item.arrivedAt ?? item.at, now, language)}</time>
                    <span className={isUnread ? "badge" : ""} role="img" aria-label={t(label)} title={t(label)}>
                        <Icon className="i badge-icon" aria-hidden="true" />
                    </span>
                </span>
            </Link>
        </li>
    );
}

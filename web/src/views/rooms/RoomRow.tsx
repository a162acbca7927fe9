/** A room in the list: name, last message, time, and unread messages. */
import { AtSign, BellOff, Flag, OctagonAlert, Pencil, TriangleAlert, UserPlus } from "lucide-react";
import { memo } from "react";
import { formatCount, isUnread, type RoomSummary } from "../../model/roomSummary.ts";
import { listTime } from "../../model/time.ts";
import { Button } from "../../design/Button.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { joinedLines } from "../../model/plainText.ts";
import { useClient } from "../ClientContext.ts";
import { Link } from "../Link.tsx";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { showError } from "../showError.ts";
import { router } from "../router.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { Trans } from "../Trans.tsx";
import { PREVIEW_LABELS } from "./previewLabels.ts";
import { SiteTag } from "../sites/SiteTag.tsx";

export const RoomRow = memo(function RoomRow({
    room,
    current,
    now,
}: {
    room: RoomSummary;
    current: boolean;
    now: number;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const unread = isUnread(room);
    const picture = <MxcAvatar id={room.person ?? room.id} name={room.name} mxc={room.avatar} kind={room.kind} />;
    if (room.membership === "invite") return <Invitation room={room} picture={picture} />;
    return (
        <Link
            to={{ page: "chats", room: room.id }}
            className={unread && !current ? "rrow un" : "rrow"}
            data-room={room.id}
            aria-current={current ? "page" : undefined}
        >
            {picture}
            <span className="mid">
                <span className="nm">
                    <PriorityMark room={room} />
                    <Name of={room.name} className="ell" />
                    {room.muted && <BellOff className="i s dim" aria-label={t("rooms.muted")} />}
                </span>
                <span className="pv ell">
                    <PreviewLine room={room} current={current} />
                </span>
            </span>
            <span className="meta">
                {room.lastAt > 0 && <time>{listTime(room.lastAt, now, language)}</time>}
                <Badges room={room} />
            </span>
        </Link>
    );
});

/** An unread priority message, with symbol and word, so that it does not depend on the colour. */
function PriorityMark({ room }: { room: RoomSummary }) {
    const t = useTranslation();
    if (room.priority === "critical")
        return <OctagonAlert className="i s critical ct" role="img" aria-label={t("timeline.critical")} />;
    if (room.priority === "urgent")
        return <TriangleAlert className="i s urgent ct" role="img" aria-label={t("timeline.urgent")} />;
    return room.priority && <Flag className="i s urgent ct" role="img" aria-label={t("rooms.priority")} />;
}

function Badges({ room }: { room: RoomSummary }) {
    const t = useTranslation();
    if (room.knocks > 0 && room.mentions === 0) {
        return (
            <span
                className="badge knocks"
                title={t("rooms.knocks", { count: room.knocks })}
                aria-label={t("rooms.knocks", { count: room.knocks })}
            >
                <UserPlus className="i badge-icon" aria-hidden="true" /> {room.knocks}
            </span>
        );
    }
    const counted = t(room.isLowerBound ? "rooms.unreadAtLeast" : "rooms.unreadCount", { count: room.unread });
    const showsCount = room.unread > room.mentions && !room.muted;
    const corrections = room.muted ? 0 : (room.corrections ?? 0);
    const corrected = t("timeline.corrections", { count: corrections });
    if (room.mentions > 0 || showsCount || corrections > 0) {
        return (
            <span className="badges">
                {room.mentions > 0 && (
                    <span className="badge" aria-label={t("rooms.mentionCount", { count: room.mentions })}>
                        <AtSign className="i badge-icon" aria-hidden="true" /> {room.mentions}
                    </span>
                )}
                {corrections > 0 && (
                    <span className="badge" aria-label={corrected} title={corrected}>
                        <Pencil className="i badge-icon" aria-hidden="true" /> {corrections}
                    </span>
                )}
                {showsCount && (
                    <span className="badge quiet" aria-label={counted} title={room.isLowerBound ? counted : undefined}>
                        {formatCount(room.unread, room.isLowerBound)}
                    </span>
                )}
            </span>
        );
    }
    return room.markedUnread ? <span className="dot" role="img" aria-label={t("rooms.unread")} /> : null;
}

/** The second line: typing users, a draft, or the last message. */
function PreviewLine({ room, current }: { room: RoomSummary; current: boolean }) {
    const t = useTranslation();
    const client = useClient();
    const draft = useStore(client.drafts).get(room.id)?.trim();
    if (room.typing.length > 0) return <>{typingText(t, room.typing)}</>;
    if (draft && !current) {
        return (
            <>
                <span className="draft">{t("rooms.draft")}</span> <bdi>{joinedLines(draft, 120)}</bdi>
            </>
        );
    }
    const { preview } = room;
    if (!preview) return null;
    const text = <bdi>{preview.kind === "text" ? preview.text : t(PREVIEW_LABELS[preview.kind])}</bdi>;
    if (preview.own) return <Trans of="rooms.own" text={text} />;
    if (room.kind === "person") return text;
    return <Trans of="rooms.other" name={<Name of={preview.sender} />} text={text} />;
}

export function typingText(t: ReturnType<typeof useTranslation>, names: readonly string[]): string {
    // Isolated, so that names in other scripts do not change the direction of the sentence.
    const isolated = names.map((name) => `\u2068${name}\u2069`);
    if (isolated.length === 1) return t("rooms.typing", { name: isolated[0]! });
    if (isolated.length === 2) return t("rooms.typingTwo", { name: isolated[0]!, other: isolated[1]! });
    return t("rooms.typingMany");
}

function Invitation({ room, picture }: { room: RoomSummary; picture: React.ReactNode }) {
    const t = useTranslation();
    const client = useClient();
    const answer = (act: Promise<void>, then: () => void): void => {
        act.then(then, showError);
    };
    return (
        <div className="rrow un invitation">
            {picture}
            <span className="mid">
                <span className="nm">
                    <Name of={room.name} className="ell" />
                </span>
                <span className="pv ell">
                    {room.inviter ? (
                        <>
                            <SiteTag userId={room.inviter.id} />{" "}
                            <Trans of="rooms.invites" name={<Name of={room.inviter.name} />} />
                        </>
                    ) : (
                        t("rooms.invited")
                    )}
                </span>
            </span>
            <span className="row answers">
                <Button
                    variant="primary"
                    size="small"
                    disabled={room.fromCache}
                    onClick={() =>
                        answer(client.actions.acceptInvitation(room.id), () =>
                            router.go(
                                room.isSpace
                                    ? { page: "chats", view: "space", space: room.id }
                                    : { page: "chats", room: room.id },
                            ),
                        )
                    }
                >
                    {t("rooms.accept")}
                </Button>
                <Button
                    size="small"
                    disabled={room.fromCache}
                    onClick={() =>
                        answer(client.actions.declineInvitation(room.id), () =>
                            toasts.show({ title: t("rooms.declined") }),
                        )
                    }
                >
                    {t("rooms.decline")}
                </Button>
            </span>
        </div>
    );
}

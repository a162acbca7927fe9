/** The pinned messages of a room, newest first, with links to them. */
import { PinOff } from "lucide-react";
import { useEffect, useState } from "react";
import { serverNow } from "../../client/serverTime.ts";
import { listTime } from "../../model/time.ts";
import { IconButton } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { showError } from "../showError.ts";
import { router } from "../router.ts";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useMessage } from "../data/useMessage.ts";
import { showMessage } from "../timeline/showMessage.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

export function PinnedPanel({ roomId }: { roomId: string }) {
    const t = useTranslation();
    const client = useClient();
    const timeline = client.timeline(roomId);
    // The list of pinned messages changes with the timeline.
    useStore(timeline);
    const ids = client.messages.pinned(roomId).toReversed();
    if (ids.length === 0)
        return <EmptyState title={t("timeline.pinnedNone")}>{t("timeline.pinnedNoneText")}</EmptyState>;
    return (
        <ul className="body pins">
            {ids.map((id) => (
                <Pinned key={id} eventId={id} timeline={timeline} />
            ))}
        </ul>
    );
}

function Pinned({ eventId, timeline }: { eventId: string; timeline: Timeline }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const phone = useMedia(PHONE);
    const { roomId } = timeline;
    const item = useMessage(roomId, eventId);
    const [busy, setBusy] = useState(false);
    useEffect(() => setBusy(false), [item]);
    const unpin = (): void => {
        setBusy(true);
        client.messages.pin(roomId, eventId, false).catch((error: unknown) => {
            setBusy(false);
            showError(error);
        });
    };
    const show = (): void => {
        if (phone) router.go({ page: "chats", room: roomId, event: eventId });
        else void showMessage(timeline, eventId);
    };
    const may = client.messages.mayPin(roomId);
    return (
        <li className="pinned-row">
            {item && <MxcAvatar id={item.sender.id} name={item.sender.name} mxc={item.sender.avatar} size="s" />}
            <button type="button" className="grow" title={t("timeline.toQuoted")} onClick={show} disabled={!item}>
                {item ? (
                    <>
                        <b>{item.own ? t("timeline.you") : <Name of={item.sender.name} />}</b>{" "}
                        <span className="xs dim">{listTime(item.at, serverNow(), language)}</span>
                        <span className="pinned-text">
                            <MessageSummary item={item} />
                        </span>
                    </>
                ) : (
                    <span className="dim">{item === null ? t("timeline.notFound") : "\u00a0"}</span>
                )}
            </button>
            {may && (
                <IconButton label={t("timeline.unpin")} disabled={busy} onClick={unpin}>
                    <PinOff className="i s" aria-hidden="true" />
                </IconButton>
            )}
        </li>
    );
}

/** The delivery status of the user's own messages. */
import { Check, CheckCheck, CircleAlert, Clock, LoaderCircle, Lock } from "lucide-react";
import { useEffect, useState, useSyncExternalStore } from "react";
import { lostMessages } from "../../client/messages/lostMessages.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { errorMessage } from "../errorMessage.ts";
import { useRoom } from "../rooms/useRoom.ts";
import { useRoomId } from "../state/RoomIdContext.ts";
import { useTranslation } from "../useTranslation.ts";
import type { PendingEvent } from "../../client/messages/outbox.ts";
import { DELETION } from "../../continuity/outbox/item.ts";
import { relationsOf } from "../../model/sendingMarks.ts";
import { editUnsent, takeBack, unsentEvent } from "../takeBack.ts";
import { showError } from "../showError.ts";

const SENDING_SHOWN_AFTER_MS = 1000;

/** Returns true after a second, because most messages are sent faster. */
function useSlow(sending: boolean): boolean {
    const [slow, setSlow] = useState(false);
    useEffect(() => {
        if (!sending) return setSlow(false);
        const timer = setTimeout(() => setSlow(true), SENDING_SHOWN_AFTER_MS);
        return () => clearTimeout(timer);
    }, [sending]);
    return slow;
}

/** In a direct chat it is clear who has read the message. */
function useReadText(item: MessageItem): string {
    const t = useTranslation();
    const room = useRoom(useRoomId());
    return room?.kind === "person" && room.members <= 2
        ? t("timeline.readHere")
        : t("timeline.read", { count: item.readCount });
}

function ReadMark({ item }: { item: MessageItem }) {
    const read = useReadText(item);
    return (
        <span className="mark" title={read}>
            <CheckCheck className="i s" role="img" aria-label={read} />
        </span>
    );
}

const useIsLost = (item: MessageItem): boolean => useStore(lostMessages).has(item.eventId ?? "");

export function DeliveryMark({ item }: { item: MessageItem }) {
    const t = useTranslation();
    const slow = useSlow(item.state === "sending");
    const isLost = useIsLost(item);
    if (!item.own) return null;
    switch (isLost ? "refused" : item.state) {
        case "sending":
            return slow ? (
                <LoaderCircle className="i s turning" role="img" aria-label={t("timeline.sending")} />
            ) : (
                <span className="mark-place" />
            );
        case "waiting":
            return <Clock className="i s" role="img" aria-label={t("timeline.waiting")} />;
        case "sent":
            return <Check className="i s" role="img" aria-label={t("timeline.sent")} />;
        case "read":
            return <ReadMark item={item} />;
        case "refused":
            return <CircleAlert className="i s critical ct" aria-hidden="true" />;
    }
}

/** What the outbox has for a row: the message itself, or its latest edit or deletion. */
function usePending({ txnId, eventId }: MessageItem): PendingEvent | undefined {
    const { outbox } = useClient();
    const concerns = (one: PendingEvent): boolean =>
        eventId ? one.content.redacts === eventId || relationsOf(one.content).edits === eventId : one.txnId === txnId;

    return useSyncExternalStore(outbox.subscribe, () => outbox.getSnapshot().findLast(concerns));
}

function PendingLine({ pending }: { pending: PendingEvent }) {
    const t = useTranslation();
    const client = useClient();
    const unsent = unsentEvent(client, pending);
    const isDeletion = pending.type === DELETION;
    const isEdit = relationsOf(pending.content).edits !== null;

    const button = (label: string, run: () => unknown) => (
        <Button variant="plain" size="small" onClick={() => void run()}>
            {label}
        </Button>
    );
    const edit = unsent.isEditable && button(t("timeline.edit"), () => editUnsent(client, unsent));

    if (pending.state === "refused")
        return (
            <div className="st critical" role="alert">
                <CircleAlert className="i s" aria-hidden="true" />{" "}
                {t(isDeletion ? "composer.notDeleted" : isEdit ? "composer.notEdited" : "timeline.refused", {
                    reason: t(errorMessage(pending.refusal)),
                })}
                {button(t("timeline.again"), () => client.outbox.retry(pending.txnId).catch(showError))}
                {edit}
                {button(t(isDeletion || isEdit ? "composer.discard" : "timeline.delete"), () => takeBack(unsent))}
            </div>
        );
    if (pending.state === "waiting")
        return (
            <div className="st offline">
                <Clock className="i s" aria-hidden="true" />{" "}
                {t(isDeletion ? "composer.deletionWaits" : "timeline.waiting")}
                {edit}
                {!isDeletion && button(t("timeline.doNotSend"), () => takeBack(unsent))}
            </div>
        );
    if (pending.attachments.length > 0)
        return <div className="st">{button(t("timeline.cancelUpload"), () => takeBack(unsent))}</div>;

    return isDeletion ? null : <KeyProgress />;
}

/** The status below messages that are not just sent. */
export function DeliveryLine({ item, last }: { item: MessageItem; last: boolean }) {
    const t = useTranslation();
    const client = useClient();
    const roomId = useRoomId();
    const isLost = useIsLost(item);
    const pending = usePending(item);
    if (pending && pending.state !== "sent") return <PendingLine pending={pending} />;
    if (!item.own || item.content.type === "deleted") return null;
    if (isLost)
        return (
            <div className="st critical">
                <CircleAlert className="i s" aria-hidden="true" /> {t("timeline.lost")}
            </div>
        );
    const [unable, ...others] = last ? (item.unreadableFor ?? []) : [];
    if (unable) {
        const name = client.messages.nameOf(roomId, unable);
        return (
            <div className="st offline" role="status">
                <Lock className="i s" aria-hidden="true" />{" "}
                {others.length > 0
                    ? t("timeline.unreadableForSome", { name, count: others.length })
                    : t("timeline.unreadableFor", { name })}
            </div>
        );
    }
    return null;
}

/** The first message in a large encrypted room waits until all devices have its key. */
function KeyProgress() {
    const t = useTranslation();
    const roomId = useRoomId();
    const progress = useStore(useClient().keySharing)[roomId];
    if (!useSlow(progress !== undefined)) return null;

    return (
        <label className="st key-progress">
            {t("timeline.sharingKey")}
            <progress max={1} value={progress} />
        </label>
    );
}

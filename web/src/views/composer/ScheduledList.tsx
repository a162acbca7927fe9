/** The user's messages that are sent later: those of a thread, or all of a room. */
import { Clock, Ellipsis, Pencil, SendHorizontal, Trash2 } from "lucide-react";
import { useEffect } from "react";
import { scheduledMessagesOf } from "../../client/messages/scheduledMessages.ts";
import { serverNow } from "../../client/serverTime.ts";
import { IconButton } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { type Place, wordsOf } from "../../model/draft.ts";
import { joinedLines } from "../../model/plainText.ts";
import { OUTBOX_ID, relationsOf } from "../../model/sendingMarks.ts";
import { upcomingTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { type Action, anchorAt, overlay } from "../timeline/overlays.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { editUnsent, takeBack, type Unsent, unsentEvent, unsentScheduled } from "../takeBack.ts";

const PREVIEW_MAX = 200;

interface Scheduled extends Unsent {
    id: string;
    sendAt: number;
    /** It is only in the outbox so far. */
    isOnDevice?: boolean;
}

export default function ScheduledList({ roomId, threadId }: Place) {
    const t = useTranslation();
    const client = useClient();
    const scheduled = scheduledMessagesOf(client.sdk);
    useEffect(() => scheduled.refresh(), [scheduled, roomId]);

    const onServer = useStore(scheduled);
    const onDevice = useStore(client.outbox).filter(
        ({ txnId, state }) => state !== "refused" && !onServer.some(({ content }) => content?.[OUTBOX_ID] === txnId),
    );
    const all: Scheduled[] = [
        ...onServer.flatMap((one) => (one.refusal ? [] : { ...one, ...unsentScheduled(scheduled, one) })),
        ...onDevice.flatMap(({ sendAt, ...one }) => {
            const unsent = unsentEvent(client, one);
            // It can reach the server while its menu is open.
            const cancel = async (): Promise<boolean> => (await unsent.cancel()) || scheduled.withdraw(one.txnId);

            return sendAt ? { ...unsent, cancel, id: one.txnId, sendAt, isOnDevice: true } : [];
        }),
    ].filter((one) => one.roomId === roomId && (!threadId || relationsOf(one.content ?? {}).thread === threadId));

    if (all.length === 0) return null;
    return (
        <ul className="scheduled" aria-label={t("composer.scheduled")}>
            {all.map((one) => (
                <Row key={one.id} one={one} />
            ))}
        </ul>
    );
}

function Row({ one }: { one: Scheduled }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const time = upcomingTime(one.sendAt, serverNow(), language);

    const all: (Action | false)[] = [
        !one.isOnDevice && {
            id: "now",
            label: "composer.sendNow",
            icon: <SendHorizontal className="i" aria-hidden="true" />,
            run: () => void scheduledMessagesOf(client.sdk).sendNow(one.id).catch(showError),
        },
        one.isEditable && {
            id: "edit",
            label: "composer.editScheduled",
            icon: <Pencil className="i" aria-hidden="true" />,
            run: () => editUnsent(client, one, t("composer.unscheduled", { time })),
        },
        {
            id: "delete",
            label: "composer.deleteScheduled",
            icon: <Trash2 className="i" aria-hidden="true" />,
            danger: true,
            run: () => void takeBack(one),
        },
    ];
    const actions = all.filter((action) => action !== false);

    return (
        <li className="about">
            <Clock className="i s" aria-hidden="true" />
            <div className="grow">
                <div className="ell">
                    <b>{t("composer.sendsAt", { time })}</b>{" "}
                    <span className="dim" dir="auto">
                        {joinedLines(wordsOf(one.content ?? {}), PREVIEW_MAX)}
                    </span>
                </div>
                {one.isOnDevice && <span className="xs dim">{t("composer.notScheduledYet")}</span>}
            </div>
            <IconButton
                label={t("composer.scheduledActions")}
                aria-haspopup="menu"
                onClick={(event) => overlay.set({ kind: "menu", anchor: anchorAt(event.currentTarget), actions })}
            >
                <Ellipsis className="i s" aria-hidden="true" />
            </IconButton>
        </li>
    );
}

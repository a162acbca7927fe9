/** Everything that the server has refused, with its text and the reason. It is above every page, because its room may be gone. */
import { CircleAlert } from "lucide-react";
import { useEffect, useState } from "react";
import { scheduledMessagesOf } from "../../client/messages/scheduledMessages.ts";
import { DELETION } from "../../continuity/outbox/item.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { wordsOf } from "../../model/draft.ts";
import { relationsOf } from "../../model/sendingMarks.ts";
import { exactTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { editUnsent, takeBack, type Unsent, unsentEvent, unsentScheduled } from "../takeBack.ts";
import { useMessage } from "../data/useMessage.ts";
import { errorMessage } from "../errorMessage.ts";
import { showError } from "../showError.ts";
import { copy } from "../timeline/actions.tsx";
import { MessageSummary } from "../timeline/MessageSummary.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import "./refused.css";

interface Refused extends Unsent {
    id: string;
    at: number;
    reason: string;
    /** The message that was to be deleted. */
    deletes?: string;
    retry?: () => void;
}

function useRefused(): Refused[] {
    const t = useTranslation();
    const client = useClient();
    const scheduled = scheduledMessagesOf(client.sdk);
    const isUpToDate = useStore(client.isUpToDate);
    useEffect(() => void (isUpToDate && scheduled.refresh()), [scheduled, isUpToDate]);

    // The server only says that it is forbidden.
    const rooms = useStore(client.rooms);
    const reasonOf = ({ roomId, refusal }: { roomId: string; refusal: string | null }): string =>
        t(errorMessage(refusal === "forbidden" && !rooms.some(({ id }) => id === roomId) ? "not-member" : refusal));

    const ofOutbox = useStore(client.outbox)
        .filter(({ state }) => state === "refused")
        .map((one) => ({
            ...unsentEvent(client, one),
            id: one.txnId,
            at: one.sendAt ?? one.createdAt,
            reason: reasonOf(one),
            deletes: one.type === DELETION ? String(one.content.redacts) : undefined,
            retry: () => void client.outbox.retry(one.txnId).catch(showError),
        }));
    const ofServer = useStore(scheduled)
        .filter(({ refusal }) => refusal !== null)
        .map((one) => ({
            ...unsentScheduled(scheduled, one),
            id: one.id,
            at: one.sendAt,
            reason: one.refusal === "signed-out" ? t("composer.schedulerSignedOut") : reasonOf(one),
        }));

    return [...ofOutbox, ...ofServer].sort((one, other) => one.at - other.at);
}

export default function RefusedMessages() {
    const t = useTranslation();
    const refused = useRefused();
    const [isOpen, setOpen] = useState(false);
    if (refused.length === 0 && isOpen) setOpen(false);
    if (refused.length === 0) return null;

    return (
        <>
            <div className="bar soft urgent refused-bar" role="status">
                <CircleAlert className="i" aria-hidden="true" />
                <span className="grow">{t("composer.refusedCount", { count: refused.length })}</span>
                <Button onClick={() => setOpen(true)}>{t("composer.showRefused")}</Button>
            </div>
            {isOpen && (
                <Dialog title={t("composer.refusedTitle")} closeLabel={t("shell.close")} onClose={() => setOpen(false)}>
                    <ul className="refused-list">
                        {refused.map((one) => (
                            <Entry key={one.id} one={one} onEdit={() => setOpen(false)} />
                        ))}
                    </ul>
                </Dialog>
            )}
        </>
    );
}

function Entry({ one, onEdit }: { one: Refused; onEdit: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    const room = client.sdk.getRoom(one.roomId);
    const name = client.rooms.find(one.roomId)?.name ?? room?.name ?? t("composer.formerRoom");
    const words = wordsOf(one.content ?? {});
    const isEdit = relationsOf(one.content ?? {}).edits !== null;

    const edit = (): void => {
        onEdit();
        editUnsent(client, one);
    };
    return (
        <li>
            <p>
                <Name of={name} className="b" />
                <br />
                <span className="sm dim">{exactTime(one.at, language)}</span>
            </p>
            <p className="words" dir="auto">
                <span className="lines">
                    {one.deletes ? <Undeleted roomId={one.roomId} eventId={one.deletes} /> : words}
                    {!one.content && t("composer.noText")}
                </span>
            </p>
            <p className="sm ct critical">
                {t(one.deletes ? "composer.notDeleted" : isEdit ? "composer.notEdited" : "timeline.refused", {
                    reason: one.reason,
                })}
            </p>
            <div className="row wrap">
                {one.retry && (
                    <Button size="small" onClick={one.retry}>
                        {t("timeline.again")}
                    </Button>
                )}
                {one.isEditable && room?.maySendMessage() && (
                    <Button size="small" onClick={edit}>
                        {t("timeline.edit")}
                    </Button>
                )}
                {words !== "" && (
                    <Button size="small" onClick={() => void copy(words)}>
                        {t("timeline.copyText")}
                    </Button>
                )}
                <Button size="small" onClick={() => void takeBack(one)}>
                    {t("composer.discard")}
                </Button>
            </div>
        </li>
    );
}

function Undeleted({ roomId, eventId }: { roomId: string; eventId: string }) {
    const t = useTranslation();
    const item = useMessage(roomId, eventId);

    return item ? <MessageSummary item={item} /> : t("composer.deletion");
}

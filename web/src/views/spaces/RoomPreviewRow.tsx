/** A room that can be joined, opened, or asked to join. */
import { X } from "lucide-react";
import { useState } from "react";
import { Directory, type PreviewMessage } from "../../client/rooms/directory.ts";
import type { RoomPreview } from "../../client/rooms/spaces.ts";
import { clockTime } from "../../model/time.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { router } from "../router.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

interface Props {
    room: RoomPreview;
    knocked: boolean;
    /** Removes the room from the current space. Undefined without the permission. */
    onRemove?: () => void;
}

export function openRoomOrSpace(room: { id: string; isSpace: boolean }): void {
    router.go(room.isSpace ? { page: "chats", view: "space", space: room.id } : { page: "chats", room: room.id });
}

export function RoomPreviewRow({ room, knocked, onRemove }: Props) {
    const t = useTranslation();
    const client = useClient();
    const joined = useStore(client.rooms).find((one) => one.id === room.id)?.membership === "join";
    const directory = new Directory(client.sdk);
    const action = useAsyncAction({ toast: true });
    const [asking, setAsking] = useState(false);
    const [inside, setInside] = useState<readonly PreviewMessage[] | null>(null);
    const join = async (): Promise<void> => {
        if (await action.run(() => directory.join(room.id, room.via))) openRoomOrSpace(room);
    };
    const act = (): React.ReactNode => {
        if (joined) return <Button onClick={() => openRoomOrSpace(room)}>{t("explore.open")}</Button>;
        if (knocked)
            return (
                <Button onClick={() => void action.run(() => directory.cancelKnock(room.id))}>
                    {t("explore.withdraw")}
                </Button>
            );
        if (room.joinRule === "knock" || room.joinRule === "knock_restricted")
            return <Button onClick={() => setAsking(true)}>{t("explore.ask")}</Button>;
        if (room.joinRule === "invite" || room.joinRule === "private")
            return <span className="sm dim">{t("explore.inviteOnly")}</span>;
        return (
            <Button variant="primary" disabled={action.busy} onClick={() => void join()}>
                {t("explore.join")}
            </Button>
        );
    };
    return (
        <div className="seen">
            <MxcAvatar id={room.id} name={room.name} mxc={room.avatar} kind="room" size="l" />
            <span className="seen-text">
                <span className="row wrap">
                    <Name of={room.name} className="b" />
                    {room.isSpace && <span className="tag">{t("explore.space")}</span>}
                    {room.suggested && <span className="tag">{t("explore.suggested")}</span>}
                    <span className="sm dim">{t("explore.people", { count: room.members })}</span>
                </span>
                {room.alias && <span className="xs dim ell">{room.alias}</span>}
                {room.topic && (
                    <span className="sm muted seen-topic">
                        <bdi>{room.topic}</bdi>
                    </span>
                )}
                {knocked && <span className="sm">{t("explore.asked")}</span>}
                {room.worldReadable && !joined && !inside && (
                    <button
                        type="button"
                        className="as-link sm"
                        onClick={() => void action.run(async () => setInside(await directory.previewMessages(room.id)))}
                    >
                        {t("explore.look")}
                    </button>
                )}
                {inside && <PreviewMessages glimpses={inside} />}
                <ErrorLine error={action.error} />
            </span>
            <span className="row tight">
                {act()}
                {onRemove && (
                    <IconButton label={t("explore.remove")} onClick={onRemove}>
                        <X className="i" aria-hidden="true" />
                    </IconButton>
                )}
            </span>
            {asking && <KnockDialog room={room} onClose={() => setAsking(false)} />}
        </div>
    );
}

function PreviewMessages({ glimpses }: { glimpses: readonly PreviewMessage[] }) {
    const t = useTranslation();
    const language = useLanguage();
    if (glimpses.length === 0) return <span className="sm dim">{t("explore.lookEmpty")}</span>;
    return (
        <ul className="card seen-inside sm">
            {glimpses.map((one) => (
                <li key={one.id}>
                    <Name of={one.sender} className="b" /> <span className="dim">{clockTime(one.at, language)}</span>{" "}
                    <bdi>{one.text}</bdi>
                </li>
            ))}
        </ul>
    );
}

function KnockDialog({ room, onClose }: { room: RoomPreview; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction({ toast: true });
    const [reason, setReason] = useState("");
    const ask = async (): Promise<void> => {
        if (await action.run(() => new Directory(client.sdk).knock(room.id, reason, room.via), t("explore.askSent")))
            onClose();
    };
    return (
        <Dialog
            title={t("explore.askTitle", { name: `\u2068${room.name}\u2069` })}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" disabled={action.busy} onClick={() => void ask()}>
                        {t("explore.ask")}
                    </Button>
                </>
            }
        >
            <Field
                label={t("explore.askReason")}
                name="reason"
                value={reason}
                maxLength={300}
                onChange={(event) => setReason(event.target.value)}
            />
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

/** Selects the rooms to which a message is forwarded. */
import { useState } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { filterRooms } from "../../model/roomSummary.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { useDialogCheck } from "../contentChecks/useDialogCheck.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation } from "../useTranslation.ts";

const SHOWN_MAX = 60;
/** Larger files are forwarded without a look at their content. */
const DOWNLOAD_BYTES_MAX = 1 << 20;

function downloadOf(client: AlphornClient, { content }: MessageItem): (() => Promise<File>) | undefined {
    if (content.type !== "file" || (content.file.sizeBytes ?? 0) > DOWNLOAD_BYTES_MAX) return undefined;
    return async () => new File([await client.files.blob(content.file)], content.file.name);
}

export default function ForwardDialog({
    roomId,
    item,
    onClose,
}: {
    roomId: string;
    item: MessageItem;
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const rooms = useStore(client.rooms);
    const [words, setWords] = useState("");
    const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
    const shown = filterRooms(rooms, "all", words)
        .filter((room) => room.membership === "join" && !room.fromCache)
        .slice(0, SHOWN_MAX);
    const choose = (id: string): void => {
        const next = new Set(chosen);
        if (!next.delete(id)) next.add(id);
        setChosen(next);
    };
    const { isChecking, passes } = useDialogCheck();
    const [copy] = useState(() => client.messages.copyOf(roomId, item));
    const [forwarded] = useState(() => ({ from: roomId, content: copy?.content, download: downloadOf(client, item) }));
    const send = async (): Promise<void> => {
        if (!copy) return onClose();
        const to = [...chosen];
        if (!(await passes({ to, texts: [], forwarded }))) return;
        onClose();
        for (const target of to) await client.messages.send(target, copy.type, copy.content);
        toasts.show({ title: t("timeline.forwarded") });
    };
    return (
        <Dialog
            title={t("timeline.forwardTo")}
            closeLabel={t("timeline.closeThis")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("composer.cancel")}</Button>
                    <Button
                        variant="primary"
                        disabled={chosen.size === 0}
                        busy={isChecking}
                        onClick={() => void send()}
                    >
                        {t("timeline.forwardNow")}
                    </Button>
                </>
            }
        >
            <input
                className="in"
                type="search"
                autoFocus
                value={words}
                placeholder={t("timeline.findRoom")}
                aria-label={t("timeline.findRoom")}
                onChange={(event) => setWords(event.target.value)}
                onKeyDown={(event) => {
                    if (event.key !== "Enter" || words.trim() === "" || !shown[0]) return;
                    // Enter selects the best match. Without a search, it forwards the message.
                    event.preventDefault();
                    choose(shown[0].id);
                    setWords("");
                }}
            />
            <div className="choice">
                {shown.map((room) => (
                    <label key={room.id}>
                        <input type="checkbox" checked={chosen.has(room.id)} onChange={() => choose(room.id)} />
                        <MxcAvatar
                            id={room.person ?? room.id}
                            name={room.name}
                            mxc={room.avatar}
                            kind={room.kind}
                            size="s"
                        />
                        <Name of={room.name} className="ell" />
                    </label>
                ))}
            </div>
            <LoadedHint to={[...chosen]} texts={[]} forwarded={forwarded} />
        </Dialog>
    );
}

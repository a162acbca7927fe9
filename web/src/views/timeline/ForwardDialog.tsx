/** Selects the rooms to which a message is forwarded. */
import { useState, useMemo } from "react";
import type { AlphornClient } from "../../client/client.ts";
import { filterRooms } from "../../model/roomSummary.ts";
import type { MessageItem, TimelineItem } from "../../model/timeline.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { useDialogCheck } from "../contentChecks/useDialogCheck.ts";
import { MxcAvatar } from "../MxcAvatar.tsx";
import { useTranslation, useLanguage } from "../useTranslation.ts";
import { localeOf } from "../../model/time.ts";
import { quoted } from "./forwarding.ts";
import { MessageSummary } from "./MessageSummary.tsx";

const SHOWN_MAX = 60;
const NEIGHBOURS_MAX = 20;
const WITH_ZONE = {
    day: "numeric",
    month: "short",
    year: "numeric",
    hour: "2-digit",
    minute: "2-digit",
    timeZoneName: "short",
} as const;
/** Larger files are forwarded without a look at their content. */
const DOWNLOAD_BYTES_MAX = 1 << 20;

function downloadOf(client: AlphornClient, { content }: MessageItem): (() => Promise<File>) | undefined {
    if (content.type !== "file" || (content.file.sizeBytes ?? 0) > DOWNLOAD_BYTES_MAX) return undefined;
    return async () => new File([await client.files.blob(content.file)], content.file.name);
}

/** The keys of this message and its neighbours. */
function keysAround(items: readonly TimelineItem[], key: string): string[] {
    const all = items.filter((one) => one.kind === "message").map((one) => one.key);
    const at = all.indexOf(key);
    return at < 0 ? [] : all.slice(Math.max(0, at - NEIGHBOURS_MAX), at + NEIGHBOURS_MAX + 1);
}

/** These messages as they are at present, as far as they can be forwarded. */
function forwardable(client: AlphornClient, roomId: string, items: readonly TimelineItem[], keys: readonly string[]) {
    return items.flatMap((message) => {
        if (message.kind !== "message" || !keys.includes(message.key)) return [];
        const copy = client.messages.copyOf(roomId, message);
        return copy && !["locked", "deleted", "poll"].includes(message.content.type) ? [{ message, copy }] : [];
    });
}

export default function ForwardDialog({
    roomId,
    threadId,
    item,
    onClose,
}: {
    roomId: string;
    threadId: string | null;
    item: Pick<MessageItem, "key">;
    onClose: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const rooms = useStore(client.rooms);
    const [words, setWords] = useState("");
    const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
    const shown = filterRooms(rooms, "all", words)
        .filter((room) => !room.fromCache && client.sdk.getRoom(room.id)?.maySendMessage())
        .slice(0, SHOWN_MAX);
    const choose = (id: string): void => {
        const next = new Set(chosen);
        if (!next.delete(id)) next.add(id);
        setChosen(next);
    };
    const { isChecking, passes } = useDialogCheck();
    const language = useLanguage();
    const { items } = useStore(client.timeline(roomId, threadId));
    const [nearbyKeys] = useState(() => keysAround(items, item.key));
    const [pickedKeys, setPickedKeys] = useState([item.key]);
    const nearby = useMemo(() => forwardable(client, roomId, items, nearbyKeys), [client, roomId, items, nearbyKeys]);
    const picked = useMemo(
        () => nearby.filter(({ message }) => pickedKeys.includes(message.key)),
        [nearby, pickedKeys],
    );
    const [comment, setComment] = useState("");
    const forwarded = useMemo(
        () => ({
            from: roomId,
            contents: picked.map(({ copy }) => copy.content),
            downloads: picked.flatMap(({ message }) => downloadOf(client, message) ?? []),
        }),
        [client, roomId, picked],
    );
    const submit = async (target: string): Promise<void> => {
        for (const { message, copy } of picked) {
            const time = new Date(message.at).toLocaleString(localeOf(language), WITH_ZONE);
            for (const { type, content } of quoted(
                copy,
                message.content,
                t("messages.forwardedFrom", { name: message.sender.name, time }),
            ))
                await client.messages.forward(target, type, content);
        }
        if (comment.trim()) await client.messages.sendText(target, { text: comment.trim(), mentions: [] });
    };
    const send = async (): Promise<void> => {
        const to = [...chosen];
        if (!(await passes({ to, texts: [comment], forwarded }))) return;
        onClose();
        client.drafts.handOver(Promise.all(to.map(submit)).then(() => toasts.show({ title: t("messages.forwarded") })));
    };
    return (
        <Dialog
            title={t("messages.forwardTo")}
            closeLabel={t("timeline.closeThis")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("composer.cancel")}</Button>
                    <Button
                        variant="primary"
                        disabled={chosen.size === 0 || picked.length === 0}
                        busy={isChecking}
                        onClick={() => void send()}
                    >
                        {t("messages.forwardNow")}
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
            <details>
                <summary>{t("messages.forwardMore", { number: picked.length })}</summary>
                <div className="choice">
                    {nearby.map((one) => (
                        <label key={one.message.key}>
                            <input
                                type="checkbox"
                                checked={picked.includes(one)}
                                onChange={() =>
                                    setPickedKeys(
                                        nearbyKeys.filter(
                                            (key) => pickedKeys.includes(key) !== (key === one.message.key),
                                        ),
                                    )
                                }
                            />
                            <span className="ell">
                                <Name of={one.message.sender.name} className="b" />{" "}
                                <MessageSummary item={one.message} />
                            </span>
                        </label>
                    ))}
                </div>
            </details>
            <input
                className="in"
                value={comment}
                placeholder={t("messages.comment")}
                aria-label={t("messages.comment")}
                onChange={(event) => setComment(event.target.value)}
            />
            <LoadedHint to={[...chosen]} texts={[comment]} forwarded={forwarded} />
        </Dialog>
    );
}

/** The actions on a message, for toolbar, menu, sheet and keyboard shortcuts. */
import {
    AlarmClock,
    Bookmark,
    ClipboardList,
    Copy,
    Eye,
    Flag,
    Forward,
    Link2,
    MessageSquareText,
    Pencil,
    Pin,
    PinOff,
    Reply,
    SmilePlus,
    Trash2,
    User,
} from "lucide-react";
import type { ReactNode } from "react";
import { incidentOf } from "../../client/alerts/incidentRoom.ts";
import type { AlphornClient } from "../../client/client.ts";
import { savedMessagesOf } from "../../client/messages/savedMessages.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { formatRoute } from "../../model/route.ts";
import { plainText } from "../../model/plainText.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { takeBack } from "../takeBack.ts";
import { openReport, showPerson } from "../people/personStore.ts";
import { showError } from "../showError.ts";
import { router } from "../router.ts";
import { type Action, overlay } from "./overlays.ts";
import { logFailure } from "../../model/failureLog.ts";

const UNDO_MS = 6000;

export async function copy(text: string): Promise<void> {
    try {
        await navigator.clipboard.writeText(text);
        toasts.show({ title: t("timeline.copied") });
    } catch (error) {
        logFailure("actions", error);
        toasts.show({ title: t("errors.unknown") });
    }
}

function textOf(item: MessageItem | null): string {
    const content = item?.content;
    if (content?.type === "text") return plainText(content.body, content.html);
    if (content?.type === "location") return content.body;
    if (content && "caption" in content && content.caption) return plainText(content.caption, content.captionHtml);
    if (content && "file" in content) return content.file.name;
    return "";
}

const icon = (Icon: typeof Copy): ReactNode => <Icon className="i" aria-hidden="true" />;

export function actionsFor(client: AlphornClient, timeline: Timeline, item: MessageItem): Action[] {
    const { roomId, threadId } = timeline;
    const rights = client.messages.permissions(roomId, item);
    const id = item.eventId;
    // The message can change while its menu is open.
    const presentText = (): string => {
        const now = id ? client.messageSource.peek(roomId, id) : undefined;
        return textOf(now === undefined ? item : now);
    };
    const deleted = item.content.type === "deleted";
    if (id === null || deleted) return [];
    const pinned = client.messages.pinned(roomId).includes(id);
    const locked = item.content.type === "locked";
    const { reply, edit } = client.drafts.of(roomId, threadId);
    const relate = (mode: "reply" | "edit"): void => {
        if (edit.getSnapshot()?.text) return toasts.show({ title: t("composer.finishEdit") });

        edit.set(mode === "edit" ? { eventId: id } : null);
        if (mode === "reply") reply.set({ eventId: id, sender: item.sender.id });
    };
    const saved = savedMessagesOf(client);
    const incident = incidentOf(client, roomId);
    const all: (Action | false)[] = [
        rights.react && {
            id: "react",
            label: "timeline.react",
            icon: icon(SmilePlus),
            key: "e",
            run: (anchor) =>
                overlay.set({ kind: "emoji", anchor, pick: (key) => client.messages.react(roomId, item, key) }),
        },
        rights.write &&
            !locked && {
                id: "reply",
                label: "timeline.reply",
                icon: icon(Reply),
                key: "r",
                run: () => relate("reply"),
            },
        rights.write &&
            !threadId &&
            !locked && {
                id: "thread",
                label: "timeline.thread",
                icon: icon(MessageSquareText),
                key: "t",
                run: () => router.go({ page: "chats", room: roomId, panel: "thread", thread: item.threadRoot ?? id }),
            },
        rights.edit && {
            id: "edit",
            label: "timeline.edit",
            icon: icon(Pencil),
            run: () => relate("edit"),
        },
        textOf(item) !== "" && {
            id: "copy",
            label: "timeline.copyText",
            icon: icon(Copy),
            key: "c",
            run: () => void copy(presentText()),
        },
        { id: "link", label: "timeline.copyLink", icon: icon(Link2), run: () => void copy(messageLink(roomId, id)) },
        !locked &&
            item.content.type !== "poll" && {
                id: "forward",
                label: "timeline.forward",
                icon: icon(Forward),
                run: () => overlay.set({ kind: "forward", roomId, threadId, item }),
            },
        incident !== null &&
            textOf(item) !== "" && {
                id: "incident",
                label: "timeline.addToIncident",
                icon: icon(ClipboardList),
                run: () => overlay.set({ kind: "incident", roomId, incident, eventId: id, text: presentText() }),
            },
        item.edited && {
            id: "versions",
            label: "timeline.versions",
            icon: icon(Pencil),
            run: () => overlay.set({ kind: "versions", roomId, eventId: id }),
        },
        {
            id: "save",
            label: saved.find(id) ? "saved.remove" : "saved.save",
            icon: icon(Bookmark),
            run: () => void (saved.find(id) ? saved.remove(id) : saved.save(roomId, id)).catch(showError),
        },
        {
            id: "remind",
            label: "saved.remind",
            icon: icon(AlarmClock),
            run: (anchor) =>
                void loadWithRetry(() => import("../saved/reminderMenu.tsx")).then(({ openReminderMenu }) =>
                    openReminderMenu(client, roomId, id, anchor),
                ),
        },
        rights.pin && {
            id: "pin",
            label: pinned ? "timeline.unpin" : "timeline.pin",
            icon: icon(pinned ? PinOff : Pin),
            run: () => void client.messages.pin(roomId, id, !pinned).catch(showError),
        },
        item.own && {
            id: "read",
            label: "timeline.seenBy",
            icon: icon(Eye),
            run: () => overlay.set({ kind: "read", roomId, eventId: id }),
        },
        !item.own && {
            id: "person",
            label: "people.show",
            icon: icon(User),
            run: () => showPerson(item.sender.id, roomId),
        },
        !item.own && {
            id: "report",
            label: "people.reportMessage",
            icon: icon(Flag),
            run: () => openReport({ kind: "message", roomId, eventId: id }),
        },
        rights.remove && {
            id: "delete",
            label: "timeline.delete",
            icon: icon(Trash2),
            key: "Delete",
            danger: true,
            run: () => client.drafts.handOver(deleteMessage(client, roomId, id).catch(showError)),
        },
    ];
    return all.filter((one): one is Action => one !== false);
}

/** A link to this client. */
function messageLink(room: string, event: string): string {
    return new URL(formatRoute({ page: "chats", room, event }), location.origin).href;
}

/** The outbox holds the deletion for as long as the user can undo it. */
async function deleteMessage(client: AlphornClient, roomId: string, eventId: string): Promise<void> {
    const txnId = await client.messages.redact(roomId, eventId, UNDO_MS);
    const undo = (): void => void takeBack({ cancel: () => client.outbox.discard(txnId) }, t("composer.tooLateToUndo"));

    toasts.show({ title: t("timeline.messageDeleted"), action: { label: t("timeline.undo"), run: undo } });
}

/** The text in the message field: a draft, or the text of a message that is being edited. */
import { useEffect, useRef, useState, type RefObject } from "react";
import type { Timeline } from "../../client/timeline/timeline.ts";
import type { Mention, Urgency } from "../../model/compose.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { errorMessage } from "../errorMessage.ts";
import {
    composerPreview,
    composerRelation,
    composerUrgency as urgencyOf,
    type ComposerRelation,
} from "../timeline/composerState.ts";
import { type Attachment, attachmentsOf, removeAttachment } from "./attachments.ts";
import { messageCount } from "./longText.ts";
import { useTyping } from "./useTyping.ts";

export interface ComposerText {
    text: string;
    caret: number;
    related: ComposerRelation;
    urgency: Urgency | null;
    setUrgency(urgency: Urgency | null): void;
    change(text: string, caret: number): void;
    move(caret: number): void;
    mention(mention: Mention): void;
    /** Ends a reply or edit. */
    cancel(): void;
    /** Starts to edit the user's last message. */
    editLast(): boolean;
    /** Sends what the organisation's rules allow. `command` takes the text instead of the room. */
    send(command?: () => void): void;
    /** Lets the server send the text later. */
    schedule(at: number): Promise<void>;
}

/** The editable part of a message: its text or its caption. */
function editableText({ content }: MessageItem): string {
    if (content.type === "text") return content.style === "emote" ? `/me ${content.body}` : content.body;
    return "caption" in content ? (content.caption ?? "") : "";
}

export function useComposer(timeline: Timeline, field: RefObject<HTMLTextAreaElement | null>): ComposerText {
    const client = useClient();
    const { roomId, threadId } = timeline;
    const draftKey = threadId ? `${roomId} ${threadId}` : roomId;
    const cell = composerRelation(roomId, threadId);
    const related = useStore(cell);
    const urgencyCell = urgencyOf(roomId, threadId);
    const urgency = useStore(urgencyCell);
    const previewCell = composerPreview(roomId, threadId);
    const draft = useStore(client.drafts).get(draftKey) ?? "";
    const [state, setState] = useState({ text: draft, caret: draft.length });
    const mentions = useRef(new Map<string, Mention>());
    const editing = related?.mode === "edit" ? related.item : null;
    const was = useRef<string | null>(null);
    const isChecking = useRef(false);
    const tell = useTyping(roomId);

    // The draft returns after the edit.
    useEffect(() => {
        const id = editing?.eventId ?? null;
        if (id === was.current) return;
        was.current = id;
        const text = editing ? editableText(editing) : client.drafts.get(draftKey);
        for (const one of editing?.mentions ?? [])
            mentions.current.set(one, { id: one, name: client.messages.nameOf(roomId, one) });
        setState({ text, caret: text.length });
    }, [editing, client, draftKey, roomId]);
    useEffect(() => {
        if (related) field.current?.focus();
    }, [related, field]);
    // A message that was taken out of the outbox becomes the draft.
    useEffect(() => {
        if (draft !== "" && state.text === "" && !editing) {
            setState({ text: draft, caret: draft.length });
            field.current?.focus();
        }
    }, [draft, state.text, editing, field]);

    const change = (text: string, caret: number): void => {
        setState({ text, caret });
        if (editing) return;
        client.drafts.put(draftKey, text);
        tell(text);
    };
    // Indentation of the first line is preserved.
    const text = state.text.replace(/^\s*\n/, "").trimEnd();
    const reply = related?.mode === "reply" ? { eventId: related.item.eventId!, sender: related.item.sender.id } : null;
    const clear = (): void => {
        mentions.current.clear();
        // The user may have continued to type during the check.
        const now = client.drafts.get(draftKey);
        const rest = now.startsWith(state.text) ? now.slice(state.text.length) : now;
        change(rest, rest.length);
        cell.set(null);
        urgencyCell.set(null);
        previewCell.set(null);
    };
    const tiles = attachmentsOf(roomId, threadId);
    const saveEdit = (item: MessageItem): void => {
        const refused = client.messages.edit(roomId, item, text, [...mentions.current.values()]);
        if (refused) toasts.show({ title: t(refused === "long" ? "composer.editLong" : errorMessage(refused)) });
        else cell.set(null);
    };
    /** Attachments that were added during the check stay in the field. */
    const sendMessage = (checked: readonly Attachment[]): void => {
        const common = { mentions: [...mentions.current.values()], reply, urgency };
        const file =
            messageCount(client, text) === "file"
                ? new File([text], t("composer.textFile"), { type: "text/plain" })
                : null;
        if (file || checked.length > 0) {
            for (const { id } of checked) removeAttachment(tiles, id);
            const files = [...checked, ...(file ? [{ file, keepMetadata: true }] : [])];
            void import("./sendFiles.ts").then(({ sendFiles }) =>
                sendFiles(client, files, { ...common, roomId, threadId, text: file ? "" : text }),
            );
        } else {
            const preview = previewCell.getSnapshot();
            void client.messages.sendText(roomId, { ...common, text, thread: threadId, preview });
        }
        timeline.jumpToEnd();
    };
    return {
        ...state,
        related,
        urgency,
        setUrgency: (how) => urgencyCell.set(how),
        change,
        move: (caret) => caret !== state.caret && setState({ text: state.text, caret }),
        mention: (one) => void mentions.current.set(one.id, one),
        cancel: () => cell.set(null),
        editLast: () => {
            const last = timeline
                .getSnapshot()
                .items.findLast(
                    (item) => item.kind === "message" && item.own && client.messages.permissions(roomId, item).edit,
                );
            if (last?.kind !== "message") return false;
            cell.set({ mode: "edit", item: last });
            return true;
        },
        send: (command) => {
            const files = editing ? [] : tiles.getSnapshot();
            if (isChecking.current || (text === "" && (editing ? !("file" in editing.content) : files.length === 0)))
                return;
            if (editing && text === editableText(editing)) return cell.set(null);
            const finish = (): void => {
                if (editing) return saveEdit(editing);
                if (command) command();
                else sendMessage(files);
                clear();
            };
            const result = checkContent(client, { to: [roomId], texts: [text], files, isExternal: !!command });
            if (result === true) return finish();
            isChecking.current = true;
            void result.then((isAllowed) => {
                isChecking.current = false;
                if (isAllowed) finish();
            });
        },
        schedule: async (at) => {
            if (!(await checkContent(client, { to: [roomId], texts: [text] }))) return;
            const preview = previewCell.getSnapshot();
            const draft = { text, mentions: [...mentions.current.values()], reply, thread: threadId, urgency, preview };
            const { scheduledMessagesOf } = await import("../../client/messages/scheduledMessages.ts");
            await scheduledMessagesOf(client).schedule(roomId, client.messages.textContents(roomId, draft), at);
            clear();
        },
    };
}

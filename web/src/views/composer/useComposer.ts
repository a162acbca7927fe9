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
import { messageCount } from "./longText.ts";
import { useMentions, type Mentions } from "./useMentions.ts";
import { useTyping } from "./useTyping.ts";
import { draftKey, type Attachment, type ComposerRelation } from "../../client/messages/drafts.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { showError } from "../showError.ts";

export interface ComposerText {
    text: string;
    caret: number;
    related: ComposerRelation;
    urgency: Urgency | null;
    setUrgency(urgency: Urgency | null): void;
    change(text: string, caret: number): void;
    move(caret: number): void;
    mentions: Mentions;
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
    const key = draftKey(roomId, threadId);
    const {
        relation: cell,
        urgency: urgencyCell,
        preview: previewCell,
        mentions: chosen,
        files: tiles,
    } = client.drafts.of(key);
    const related = useStore(cell);
    const urgency = useStore(urgencyCell);
    const draft = useStore(client.drafts).get(key) ?? "";
    const editing = related?.mode === "edit" ? related.item : null;
    const written = editing ? (related?.text ?? editableText(editing)) : draft;
    const [caret, move] = useState(written.length);
    const isChecking = useRef(false);
    const tell = useTyping(roomId);
    const typed = useMentions(timeline, written, editing);

    const relatedItem = related?.item;
    useEffect(() => {
        if (relatedItem) field.current?.focus();
    }, [relatedItem, related?.mode, field]);

    const change = (text: string, caret: number): void => {
        move(caret);
        if (editing)
            return cell.set({
                mode: "edit",
                item: editing,
                text,
                original: related?.original ?? client.messages.contentOf(roomId, editing),
            });
        client.drafts.put(key, text);
        tell(text);
    };
    // Indentation of the first line is preserved.
    const text = written.replace(/^\s*\n/, "").trimEnd();
    const reply = related?.mode === "reply" ? { eventId: related.item.eventId!, sender: related.item.sender.id } : null;
    const clear = (): void => {
        // The user may have continued to type during the check.
        const now = client.drafts.get(key);
        const rest = now.startsWith(written) ? now.slice(written.length) : now;
        change(rest, rest.length);
        if (rest === "") chosen.set([]);
        if (cell.getSnapshot() === related) cell.set(null);
        urgencyCell.set(null);
        previewCell.set(null);
    };
    const saveEdit = (item: MessageItem, mentions: readonly Mention[]): void => {
        const result = client.messages.edit(roomId, item, text, mentions, related?.original);
        if (typeof result === "string")
            return void toasts.show({ title: t(result === "long" ? "composer.editLong" : errorMessage(result)) });
        client.drafts.handOver(result);
        cell.set(null);
    };
    /** Attachments that were added during the check stay in the field. What fails returns to it. */
    const sendMessage = async (checked: readonly Attachment[], mentions: readonly Mention[]): Promise<void> => {
        const common = { mentions, reply, urgency };
        const left = { text, files: [...checked] };
        if (messageCount(client, text) === "file") {
            const file = new File([text], t("composer.textFile"), { type: "text/plain" });
            left.files.push({ id: crypto.randomUUID(), file, keepMetadata: false });
            left.text = "";
        }
        tiles.set(tiles.getSnapshot().filter((tile) => !checked.some(({ id }) => id === tile.id)));
        timeline.showOwnMessage();
        try {
            const preview = previewCell.getSnapshot();
            if (left.files.length === 0)
                return await client.messages.sendText(roomId, { ...common, text, thread: threadId, preview });
            const { sendFiles } = await loadWithRetry(() => import("./sendFiles.ts"));
            await sendFiles(client, left, { ...common, roomId, threadId });
        } catch (error) {
            showError(error);
            client.drafts.append(key, left.text);
            tiles.set([...left.files, ...tiles.getSnapshot()]);
        }
    };
    return {
        text: written,
        caret,
        related,
        urgency,
        setUrgency: (how) => urgencyCell.set(how),
        change,
        move,
        mentions: typed,
        mention: (one) => chosen.set([...chosen.getSnapshot().filter(({ name }) => name !== one.name), one]),
        cancel: () => cell.set(null),
        editLast: () => {
            const { items, hasNewer } = timeline.getSnapshot();
            const last = items.findLast(
                (item) => item.kind === "message" && item.own && item.content.type !== "deleted",
            );
            // A newer message is on its way, and may not be in the timeline yet.
            const isSending = client.outbox
                .getSnapshot()
                .some((item) => item.roomId === roomId && "body" in item.content && item.eventId !== last?.eventId);
            if (related || hasNewer || isSending || client.drafts.leaving.getSnapshot() > 0) return false;
            if (last?.kind !== "message" || !client.messages.permissions(roomId, last).edit) return false;
            cell.set({ mode: "edit", item: last });
            return true;
        },
        send: (command) => {
            const files = editing ? [] : tiles.getSnapshot();
            if (isChecking.current || (text === "" && (editing ? !("file" in editing.content) : files.length === 0)))
                return;
            if (editing && text === editableText(editing)) return cell.set(null);
            const finish = (mentions: readonly Mention[]): void => {
                if (editing) return saveEdit(editing, mentions);
                if (command) command();
                else client.drafts.handOver(sendMessage(files, mentions));
                clear();
            };
            const result = checkContent(client, { to: [roomId], texts: [text], files, isExternal: !!command });
            const settled = command ? [] : typed.settle();
            if (result === true && !(settled instanceof Promise)) return finish(settled);

            isChecking.current = true;
            void Promise.all([result, settled]).then(([isAllowed, mentions]) => {
                isChecking.current = false;
                if (isAllowed && mentions) finish(mentions);
            });
        },
        schedule: async (at) => {
            const mentions = (await checkContent(client, { to: [roomId], texts: [text] })) && (await typed.settle());
            if (!mentions) return;
            const preview = previewCell.getSnapshot();
            const draft = { text, mentions, reply, thread: threadId, urgency, preview };
            const { scheduledMessagesOf } = await import("../../client/messages/scheduledMessages.ts");
            await scheduledMessagesOf(client).schedule(roomId, client.messages.textContents(roomId, draft), at);
            clear();
        },
    };
}

/** The text in the message field: a draft, or the text of a message that is being edited. */
import { useEffect, useMemo, useRef, useState, type RefObject } from "react";
import { draftKey, isGone } from "../../client/messages/drafts.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import type { Mention, Urgency } from "../../model/compose.ts";
import { editableText, editOf } from "../../model/draft.ts";
import { WritableStore } from "../../model/store.ts";
import type { MessageItem } from "../../model/timeline.ts";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { errorMessage } from "../errorMessage.ts";
import { sendDraft, trimmed } from "./sendDraft.ts";
import { useMentions, type Mentions } from "./useMentions.ts";
import { useTyping } from "./useTyping.ts";

/** The message that is answered or edited. */
export interface ComposerRelation {
    mode: "reply" | "edit";
    roomId: string;
    eventId: string;
}

const NO_MESSAGE = new WritableStore(null);

export interface ComposerText {
    text: string;
    caret: number;
    related: ComposerRelation | null;
    /** The message that is being edited, once it is loaded. */
    edited: MessageItem | null;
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

export function useComposer(timeline: Timeline, field: RefObject<HTMLTextAreaElement | null>): ComposerText {
    const client = useClient();
    const { roomId, threadId } = timeline;
    const key = draftKey(roomId, threadId);
    const parts = client.drafts.of(key);
    const [edit, reply, urgency] = [useStore(parts.edit), useStore(parts.reply), useStore(parts.urgency)];
    const [eventId, editedId] = [(edit ?? reply)?.eventId, edit?.eventId];
    const related: ComposerRelation | null = eventId ? { mode: edit ? "edit" : "reply", roomId, eventId } : null;
    const watched = useMemo(
        () => (editedId ? client.messageSource.watch(roomId, editedId) : NO_MESSAGE),
        [client, roomId, editedId],
    );
    const item = useStore<MessageItem | null | undefined>(watched) ?? null;

    const draftText = useStore(client.drafts).get(key) ?? "";
    const original = item ? editableText(item) : "";
    const written = edit ? (edit.text ?? original) : draftText;
    const text = trimmed(written);
    const [caret, move] = useState(written.length);
    const isChecking = useRef(false);
    const tell = useTyping(roomId);
    const typed = useMentions(timeline, written, item);

    useEffect(() => {
        if (editedId || reply) field.current?.focus();
    }, [editedId, reply, field]);

    const change = (text: string, caret: number): void => {
        move(caret);
        if (edit) return parts.edit.set(editOf(edit.eventId, original, text));

        client.drafts.put(key, text);
        tell(text);
    };
    const saveEdit = (mentions: readonly Mention[]): void => {
        const result = item ? client.messages.edit(roomId, item, text, mentions) : "offline";
        if (typeof result === "string")
            return void toasts.show({ title: t(result === "long" ? "composer.editLong" : errorMessage(result)) });

        client.drafts.handOver(result, { key, edit });
        parts.edit.set(null);
    };
    const keepAsDraft = (): void => {
        client.drafts.append(key, text);
        parts.edit.set(null);
        toasts.show({ title: t("composer.editGone") });
    };
    /** The user may have continued to type during the check. */
    const afterSending = (): void => change(client.drafts.get(key), client.drafts.get(key).length);

    return {
        text: written,
        caret,
        related,
        edited: item,
        urgency,
        setUrgency: (how) => parts.urgency.set(how),
        change,
        move,
        mentions: typed,
        mention: (one) =>
            parts.mentions.set([...parts.mentions.getSnapshot().filter(({ name }) => name !== one.name), one]),
        cancel: () => (edit ? parts.edit : parts.reply).set(null),
        editLast: () => {
            const { items, hasNewer } = timeline.getSnapshot();
            const last = items.findLast((one) => one.kind === "message" && one.own && one.content.type !== "deleted");
            // A newer message is on its way, and may not be in the timeline yet.
            const isSending = client.outbox
                .getSnapshot()
                .some(
                    (one) =>
                        one.roomId === roomId && !one.sendAt && "body" in one.content && one.eventId !== last?.eventId,
                );
            if (related || hasNewer || isSending || client.drafts.leaving.getSnapshot() > 0) return false;
            if (last?.kind !== "message" || !last.eventId || !client.messages.permissions(roomId, last).edit)
                return false;
            parts.edit.set({ eventId: last.eventId });
            return true;
        },
        send: (command) => {
            const draft = client.drafts.read(key);
            const files = edit ? [] : draft.files;
            const hasFile = edit ? item && "file" in item.content : files.length > 0;
            if (isChecking.current || (text === "" && !hasFile)) return;
            if (edit && isGone(client.messageSource, roomId, edit.eventId)) return keepAsDraft();
            if (edit && text === original) return parts.edit.set(null);

            const finish = (mentions: readonly Mention[]): void => {
                if (edit) return saveEdit(mentions);

                if (command) {
                    command();
                    client.drafts.remove(key, draft);
                } else void sendDraft(client, timeline, { ...draft, mentions });
                afterSending();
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
        schedule: async (sendAt) => {
            const draft = { ...client.drafts.read(key), files: [] };
            const mentions = (await checkContent(client, { to: [roomId], texts: [text] })) && (await typed.settle());
            if (!mentions) return;

            await sendDraft(client, timeline, { ...draft, text: written, mentions }, { sendAt });
            afterSending();
        },
    };
}

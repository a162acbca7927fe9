/** Takes back a message that waits, is scheduled or was refused, and returns it to its composer for editing. */
import type { AlphornClient } from "../client/client.ts";
import { draftKey } from "../client/messages/drafts.ts";
import type { PendingEvent } from "../client/messages/outbox.ts";
import type { ScheduledMessage, ScheduledMessages } from "../client/messages/scheduledMessages.ts";
import { toasts } from "../design/Toasts.tsx";
import { t } from "../i18n/i18n.ts";
import type { Content } from "../model/compose.ts";
import { type Attachment, draftOf, wordsOf } from "../model/draft.ts";
import { relationsOf } from "../model/sendingMarks.ts";
import { router } from "./router.ts";
import { showError } from "./showError.ts";

/** A message that has not been sent, wherever it waits. */
export interface Unsent {
    roomId: string;
    content: Content | null;
    /** The composer can hold it. */
    isEditable: boolean;
    isOnServer?: boolean;
    files(): Promise<Attachment[]>;
    /** Returns false if it is too late. */
    cancel(): Promise<boolean>;
}

export function unsentEvent(client: AlphornClient, { txnId, roomId, content, attachments }: PendingEvent): Unsent {
    const isText = content.msgtype === "m.text" || content.msgtype === "m.emote";
    const hasFile = attachments.some(({ part }) => part === "file") && !content["org.matrix.msc3245.voice"];
    const keepMetadata = attachments.some(({ isOriginal }) => isOriginal);

    return {
        roomId,
        content,
        isEditable: isText || hasFile || relationsOf(content).edits !== null,
        files: async () =>
            (hasFile ? await client.outbox.files(txnId) : []).map((file) => ({
                id: crypto.randomUUID(),
                file,
                keepMetadata,
            })),
        cancel: () => client.outbox.discard(txnId),
    };
}

export function unsentScheduled(scheduled: ScheduledMessages, { id, roomId, content }: ScheduledMessage): Unsent {
    return {
        roomId,
        content,
        isEditable: content !== null,
        isOnServer: true,
        files: async () => [],
        cancel: () => scheduled.cancel(id),
    };
}

/** Resolves to whether the message was taken back. If not, the user has been told why. */
export async function takeBack(unsent: Pick<Unsent, "cancel">, tooLate = t("composer.tooLate")): Promise<boolean> {
    try {
        if (await unsent.cancel()) return true;
        toasts.show({ title: tooLate });
    } catch (error) {
        showError(error);
    }
    return false;
}

/** The messages that are being taken back, so that a double click returns each one once. */
const returning = new WeakSet<Content>();

/** `notice` is shown once the message is taken back. */
export function editUnsent(client: AlphornClient, unsent: Unsent, notice?: string): void {
    const { roomId, content } = unsent;
    if (!content || returning.has(content)) return;

    const edits = relationsOf(content).edits;
    const threadId = edits ? client.messages.threadOf(roomId, edits) : relationsOf(content).thread;
    const key = draftKey(roomId, threadId);

    if (client.drafts.of(key).edit.getSnapshot()?.text) return void toasts.show({ title: t("composer.finishEdit") });

    let title = notice;
    const isBack = (): boolean => `\n${client.drafts.get(key)}\n`.includes(`\n${wordsOf(content)}\n`);
    // Without an answer, the server may have cancelled a scheduled message, and only this page would have its text.
    const cancel = (): Promise<boolean> =>
        unsent.cancel().catch((error: unknown) => {
            if (!unsent.isOnServer || isBack()) throw error;
            title = t("composer.mayBeScheduled");
            return true;
        });

    const work = async (): Promise<void> => {
        const files = await unsent.files();
        if (!(await takeBack({ cancel }))) return;
        if (title) toasts.show({ title });
        if (unsent.isOnServer && isBack()) return;

        const draft = draftOf(edits ? (content["m.new_content"] as Content) : content, client.session.userId);
        const { text, files: attached } = client.drafts.read(key);
        if (edits && !client.drafts.of(key).edit.getSnapshot()?.text) client.drafts.restoreEdit(key, edits, draft);
        else {
            client.drafts.restore(key, { ...draft, files });
            if (text.trim() !== "" || attached.length > 0) toasts.show({ title: t("composer.addedToDraft") });
        }

        if (!client.timeline(roomId, threadId).isShown)
            router.go({ page: "chats", room: roomId, ...(threadId && { panel: "thread", thread: threadId }) });
        [...document.querySelectorAll<HTMLElement>(".cmp textarea")].at(threadId ? -1 : 0)?.focus();
    };

    returning.add(content);
    client.drafts.handOver(
        work()
            .catch(showError)
            .finally(() => returning.delete(content)),
    );
}

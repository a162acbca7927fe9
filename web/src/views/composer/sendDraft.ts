/**
 * The one way from a composer to the outbox. Whatever is sent, a text, files, a recording, a poll, a location or a sticker,
 * takes the draft's reply, thread and urgency. What cannot be sent returns to the composer.
 */
import type { AlphornClient } from "../../client/client.ts";
import { draftKey } from "../../client/messages/drafts.ts";
import type { Outgoing } from "../../client/messages/messages.ts";
import { serverNow } from "../../client/serverTime.ts";
import { FILE_WAIT_MAX_MS } from "../../continuity/outbox/order.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import { type Content, messageContent } from "../../model/compose.ts";
import type { Draft, Place } from "../../model/draft.ts";
import { logFailure } from "../../model/failureLog.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import { cleanName } from "../../model/names.ts";
import { showError } from "../showError.ts";
import { messageCount } from "./longText.ts";

/** The file's own data also needs space in the event. */
const CAPTION_MAX = 3_000;
/** The server sends the parts of a scheduled text in this order. */
const PART_INTERVAL_MS = 1_000;

const NOTHING: Draft = { text: "", mentions: [], reply: null, urgency: null, preview: null, files: [] };

interface Options {
    /** Sent instead of a text or files. */
    message?: Outgoing;
    sendAt?: number;
}

/** The latest draft of each room that is on its way to the outbox. Preparing a file takes a while. */
const leaving = new Map<string, Promise<unknown>>();

/** Indentation of the first line is preserved. */
export const trimmed = (text: string): string => text.replace(/^\s*\n/, "").trimEnd();

/** Empties the composer of `draft`, and resolves when that is stored in the outbox, or has returned. */
export function sendDraft(client: AlphornClient, place: Place, draft: Draft, options: Options = {}): Promise<void> {
    const { roomId, threadId } = place;
    const key = draftKey(roomId, threadId);
    const left = { ...draft, text: trimmed(draft.text) };
    const createdAt = serverNow();

    const earlier = draft.urgency ? undefined : leaving.get(roomId);
    const sending = (earlier ? inTime(earlier) : Promise.resolve())
        .then(() => submit(client, place, left, { ...options, createdAt }))
        .catch((error: unknown) => {
            if (error instanceof ChangedFile)
                toasts.show({ title: t("composer.fileChanged", { name: error.message }) });
            else showError(error);
            client.drafts.restore(key, left);
        });

    const all = Promise.all([leaving.get(roomId), sending]).then(() => {
        if (leaving.get(roomId) === all) leaving.delete(roomId);
    });
    leaving.set(roomId, all);

    client.drafts.handOver(sending, { key, draft: left });
    client.drafts.remove(key, draft);
    if (options.sendAt === undefined) client.timeline(roomId, threadId).showOwnMessage();
    return sending;
}

/** Sends something that is not typed into the composer. The text and the files there remain, with their reply and urgency. */
export function sendMessage(client: AlphornClient, place: Place, message: Outgoing): Promise<void> {
    const key = draftKey(place.roomId, place.threadId);
    const [{ text, files, reply, urgency }, parts] = [client.drafts.read(key), client.drafts.of(key)];
    // An edit hides the rest of the draft.
    if (parts.edit.getSnapshot()) return sendDraft(client, place, NOTHING, { message });

    const sending = sendDraft(client, place, { ...NOTHING, reply, urgency }, { message });
    if (text.trim() !== "" || files.length > 0) {
        parts.reply.set(reply);
        parts.urgency.set(urgency);
    }
    return sending;
}

function inTime(earlier: Promise<unknown>): Promise<unknown> {
    return Promise.race([earlier, new Promise((resolve) => setTimeout(resolve, FILE_WAIT_MAX_MS))]);
}

/** Removes from `left` what is in the outbox. The reply and the urgency go with the first message. */
async function submit(
    client: AlphornClient,
    place: Place,
    left: Draft,
    { message, sendAt, createdAt }: Options & { createdAt: number },
): Promise<void> {
    let posted = 0;
    const post = async (outgoing: Outgoing): Promise<void> => {
        const time = sendAt === undefined ? undefined : sendAt + posted++ * PART_INTERVAL_MS;
        await client.messages.post(place, outgoing, left, { createdAt, sendAt: time });
        Object.assign(left, { reply: null, urgency: null });
    };
    if (message) return post(message);

    if (sendAt === undefined && messageCount(client, left.text) === "file") {
        const file = new File([left.text], t("composer.textFile"), { type: "text/plain" });
        left.files = [...left.files, { id: crypto.randomUUID(), file, keepMetadata: false }];
        left.text = "";
    }
    // A text must not leave without the files that it speaks of.
    for (const { file } of left.files) await read(file, file.slice(0, 1));

    // Urgent words must not wait for an upload.
    const isCaption = left.files.length === 1 && left.text.length <= CAPTION_MAX && !left.urgency;
    if (left.text !== "" && !isCaption) {
        for (const content of client.messages.textContents(left)) await post({ type: "m.room.message", content });
        left.text = "";
    }

    for (const { file, keepMetadata } of left.files) {
        const { fileMessage, prepareFile } = await loadWithRetry(() => import("./prepareFile.ts"));
        // A copy, because the file can change again before the outbox has stored it.
        const copy = new File([await read(file, file)], file.name, { type: file.type });
        const { text, mentions } = left;
        const caption: Content | null = text ? messageContent({ text, mentions, me: client.session.userId }) : null;

        await post(fileMessage(file.name, await prepareFile(copy, keepMetadata), caption));
        Object.assign(left, { text: "", files: left.files.slice(1) });
    }
}

/** The browser cannot read a folder, or a file that was saved again or removed after it was chosen. */
class ChangedFile extends Error {}

async function read(file: File, part: Blob): Promise<ArrayBuffer> {
    try {
        return await part.arrayBuffer();
    } catch (error) {
        logFailure("sendDraft", error);
        throw new ChangedFile(cleanName(file.name, "file"));
    }
}

/** Builds the download of a person file. In the user's own file, it adds what only their devices can decrypt. */
import { MatrixEvent, type IEvent } from "matrix-js-sdk";
import { urgencyOf } from "../../model/compose.ts";
import { localpart } from "../../model/names.ts";
import { exportFileName, type ExportedMessage, type ExportedRoom } from "../../model/roomExport.ts";
import type { FileInfo, MessageContent } from "../../model/timeline.ts";
import { ZipWriter } from "../../model/zip.ts";
import type { AlphornClient } from "../client.ts";
import { toFailure } from "../failures.ts";
import { decryptFile } from "../media/messageFiles.ts";
import { serverNow } from "../serverTime.ts";
import { contentOfType } from "../events/eventToItem.ts";
import { fetchFilePage, fetchSummary, type FileEntry, type FilePage } from "./privacy.ts";
import { logged } from "../../model/failureLog.ts";

/** Files are left out after this size or number, so that the archive stays within the limits of its format. */
const BYTES_MAX = 2_000_000_000;
const FILES_MAX = 60_000;

/** The pauses before a page is requested again. */
const RETRY_MS = [1_000, 3_000, 10_000, 30_000];

export interface PersonFileOptions {
    writePage: (room: ExportedRoom, signal: AbortSignal) => Promise<string[]>;
    /** Explains the parts of the archive. */
    readme: string;
    signal: AbortSignal;
    onProgress: (entries: number) => void;
}

export interface PersonFile {
    blob: Blob;
    /** Encrypted messages whose text is missing. */
    lockedMessages: number;
    /** Files that exist, but could not be added. */
    missingFiles: number;
}

export function buildPersonFile(
    client: AlphornClient,
    userId: string,
    options: PersonFileOptions,
): Promise<PersonFile> {
    return new PersonFileBuilder(client, userId, options).build();
}

class PersonFileBuilder {
    readonly #zip = new ZipWriter(serverNow());
    /** The messages by room and event id, oldest first. */
    readonly #rooms = new Map<string, Map<string, ExportedMessage>>();
    /** The names and keys that messages have for their files, by media id. */
    readonly #attachments = new Map<string, Pick<FileInfo, "name" | "encrypted">>();
    readonly #uploads: FileEntry[] = [];
    #lockedMessages = 0;
    #missingFiles = 0;

    constructor(
        private readonly client: AlphornClient,
        private readonly userId: string,
        private readonly options: PersonFileOptions,
    ) {}

    async build(): Promise<PersonFile> {
        await this.#zip.add("README.txt", new Blob([this.options.readme]));
        await this.#zip.add("entries.jsonl", await this.#readEntries());
        const summary = await fetchSummary(this.client, this.userId);
        await this.#zip.add("summary.json", new Blob([JSON.stringify(summary, null, 2)]));
        for (const [index, [roomId, messages]] of [...this.#rooms].entries())
            await this.#addRoom(index + 1, roomId, [...messages.values()]);
        for (const upload of this.#uploads) await this.#addFile(upload);
        return { blob: this.#zip.finish(), lockedMessages: this.#lockedMessages, missingFiles: this.#missingFiles };
    }

    async #readEntries(): Promise<Blob> {
        const pages: Blob[] = [];
        let from: string | undefined;
        let count = 0;
        do {
            const page = await this.#fetchPage(from);
            const lines: string[] = [];
            for (const entry of page.entries) {
                if (entry.category === "files") this.#uploads.push(entry);
                const decrypted = entry.category === "messages" ? await this.#readMessage(entry) : undefined;
                lines.push(`${JSON.stringify({ ...entry, decrypted })}\n`);
            }
            pages.push(new Blob(lines));
            count += lines.length;
            this.options.onProgress(count);
            from = page.next ?? undefined;
        } while (from !== undefined);
        return new Blob(pages);
    }

    /** A lost connection does not end a long download. */
    async #fetchPage(from: string | undefined): Promise<FilePage> {
        for (let attempt = 0; ; attempt++) {
            this.options.signal.throwIfAborted();
            try {
                return await fetchFilePage(this.client, this.userId, from);
            } catch (error) {
                const pause = RETRY_MS[attempt];
                if (pause === undefined || !["offline", "too-many"].includes(toFailure(error).kind)) throw error;
                await new Promise((resolve) => setTimeout(resolve, pause));
            }
        }
    }

    /** Adds a message to the page of its room. Returns its type and content if it was decrypted. */
    async #readMessage(entry: FileEntry): Promise<unknown> {
        const roomId = entry.belongs_to ?? "";
        const event = new MatrixEvent({ ...entry.data, room_id: roomId } as Partial<IEvent>);
        // The message has expired.
        if (Object.keys(event.getWireContent()).length === 0) return undefined;
        if (event.isEncrypted() && this.userId === this.client.session.userId)
            await this.client.sdk.decryptEventIfNeeded(event).catch(logged("personFile"));

        if (event.isDecryptionFailure() || event.getType() === "m.room.encrypted") {
            this.#lockedMessages++;
            this.#addMessage(event, entry.time_ms, {
                type: "locked",
                reason: "missing-key",
                isEdit: event.isRelation("m.replace"),
            });
            return undefined;
        }

        const content = event.getContent();
        const latest = (event.isRelation("m.replace") && content["m.new_content"]) || content;
        const shown = contentOfType(event.getType(), latest);
        if (shown) this.#addMessage(event, entry.time_ms, shown);
        if (shown && "file" in shown) this.#noteAttachment(shown.file);

        return event.isEncrypted() ? { type: event.getType(), content } : undefined;
    }

    /** An edit takes the place of its message, even if it cannot be read. The entries have every version. */
    #addMessage(event: MatrixEvent, at: number, content: MessageContent): void {
        const roomId = event.getRoomId() ?? "";
        const messages = this.#rooms.get(roomId) ?? new Map<string, ExportedMessage>();
        this.#rooms.set(roomId, messages);

        const relation = event.getWireContent()["m.relates_to"] ?? event.getContent()["m.relates_to"];
        const related = typeof relation?.event_id === "string" ? relation.event_id : null;
        const replaced = relation?.rel_type === "m.replace" ? related : null;
        const threadRoot = relation?.rel_type === "m.thread" ? related : null;
        const answered = threadRoot && relation?.is_falling_back ? null : relation?.["m.in_reply_to"]?.event_id;

        const eventId = replaced ?? event.getId() ?? "";
        const original = messages.get(eventId) ?? {
            kind: "message" as const,
            eventId,
            sender: { id: this.userId, name: localpart(this.userId), avatar: null },
            at,
            replyTo: typeof answered === "string" ? answered : null,
            threadRoot,
            priority: urgencyOf(event.getContent()),
        };
        messages.set(eventId, { ...original, content, edited: replaced !== null });
    }

    #noteAttachment(file: FileInfo): void {
        for (const part of [file, file.thumbnail]) {
            const id = part?.url?.split("/").at(-1);
            if (part && id) this.#attachments.set(id, { name: file.name, encrypted: part.encrypted });
        }
    }

    async #addRoom(number: number, roomId: string, messages: ExportedMessage[]): Promise<void> {
        // The name of an officer's room could be that of another person, and means nothing to the file's subject.
        const isOwn = this.userId === this.client.session.userId;
        const name = isOwn ? this.client.sdk.getRoom(roomId)?.name : undefined;
        const meta = {
            roomId,
            roomName: name ?? roomId,
            topic: "",
            exportedAt: serverNow(),
            exportedBy: this.client.session.userId,
        };
        // What others wrote and how they voted is not part of the file.
        const room = {
            meta,
            items: messages,
            isComplete: true,
            earlier: new Map(),
            tallies: new Map(),
            nameOf: () => null,
        };
        const page = await this.options.writePage(room, this.options.signal);
        await this.#zip.add(`messages/${number}-${exportFileName(meta.roomName, serverNow(), "html")}`, new Blob(page));
    }

    async #addFile(upload: FileEntry): Promise<void> {
        const id = upload.belongs_to ?? "";
        const attachment = this.#attachments.get(id);
        const name = attachment?.name ?? String(upload.data.file_name ?? "");
        if (this.#zip.bytes + Number(upload.data.size_bytes) > BYTES_MAX || this.#zip.files >= FILES_MAX) {
            this.#missingFiles++;
            return;
        }
        try {
            const server = this.userId.slice(this.userId.indexOf(":") + 1);
            let content = await this.client.media.bytes(`mxc://${server}/${id}`, this.options.signal);
            if (attachment?.encrypted)
                content = new Blob([await decryptFile(await content.arrayBuffer(), attachment.encrypted)]);
            const path = (name ? `${id}-${name.slice(-100)}` : id).replace(/[^\p{L}\p{N}._-]+/gu, "_");
            await this.#zip.add(`files/${path}`, content);
        } catch (error) {
            this.options.signal.throwIfAborted();
            // The entry of a deleted file remains.
            if (toFailure(error).kind !== "not-found") this.#missingFiles++;
        }
    }
}

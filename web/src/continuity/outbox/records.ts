/** The stored outbox: encrypted records in their order, shared by all tabs. */

import { runTransaction } from "../database.ts";
import type { OutboxRecord, SessionDatabase } from "../sessionDatabase.ts";
import type { AttachedFile, Attachment, Content, OutboxItem } from "./item.ts";
import type { OutboxCipher } from "./cipher.ts";
import { logged } from "../../model/failureLog.ts";

interface SealedFields {
    type: string;
    content: Content;
    attachments: Attachment[];
}

const associatedData = (txnId: string, roomId: string): string => `${txnId}|${roomId}`;

export const keepsContent = ({ state }: OutboxItem): boolean => state !== "sent" && state !== "withdrawn";

export class OutboxRecords {
    readonly #database: SessionDatabase;
    readonly #cipher: OutboxCipher;

    constructor(database: SessionDatabase, vault: OutboxCipher) {
        this.#database = database;
        this.#cipher = vault;
    }

    /** Stores an event with its files, and returns its position. */
    async add(item: OutboxItem, files: readonly { part: string; blob: Blob }[], order?: number): Promise<number> {
        const { order: _none, ...record } = await this.#record(item);
        const blobs = await Promise.all(
            files.map(async ({ part, blob }) => ({
                txnId: item.txnId,
                part,
                ...(await this.#cipher.seal(await blob.arrayBuffer(), `${item.txnId}|${part}`)),
            })),
        );
        return runTransaction(
            this.#database,
            ["outbox", "blobs"],
            "readwrite",
            async (transaction) => {
                for (const blob of blobs) await transaction.objectStore("blobs").put(blob);
                return transaction.objectStore("outbox").add(order === undefined ? record : { ...record, order });
            },
            "strict",
        );
    }

    /** All events in order. Records that cannot be decrypted are ignored, but not deleted. */
    async all(): Promise<OutboxItem[]> {
        const records = await this.#database.getAll("outbox");
        const items = await Promise.all(records.map((record) => this.#item(record).catch(logged("records", null))));
        return items.filter((item) => item !== null);
    }

    /**
     * Puts `next` in the place of an item, or deletes it. Returns false, and changes nothing, if another tab has changed
     * the item since this one has read it.
     */
    async replace({ txnId, order, revision }: OutboxItem, next: OutboxItem | null): Promise<boolean> {
        const record = next && (await this.#record(next));
        return runTransaction(
            this.#database,
            ["outbox", "blobs"],
            "readwrite",
            async (transaction) => {
                const table = transaction.objectStore("outbox");
                const stored = await table.get(order);
                if (!stored || (stored.revision ?? 0) !== revision) return false;

                if (record) await table.put(record);
                else await table.delete(order);
                if (!next?.attachments.length)
                    await transaction.objectStore("blobs").delete(IDBKeyRange.bound([txnId], [txnId, []]));
                return true;
            },
            "strict",
        );
    }

    async files(item: OutboxItem): Promise<AttachedFile[]> {
        const found = [];
        for (const { part, name, type } of item.attachments) {
            const sealed = await this.#database.get("blobs", [item.txnId, part]);
            if (!sealed) throw new Error("the file is not on this device any more");
            const bytes = await this.#cipher.open(sealed, `${item.txnId}|${part}`);
            found.push({ part, name, blob: new Blob([bytes], { type }) });
        }
        return found;
    }

    /** What the server has, or the user has taken back, is stored without its content. */
    async #record(item: OutboxItem): Promise<OutboxRecord> {
        const { txnId, order, roomId, createdAt, notBefore, sendAt, eventId, refusal, tried, revision } = item;
        const state = item.state === "sending" ? "waiting" : item.state;
        const secret: SealedFields = keepsContent(item)
            ? { type: item.type, content: item.content, attachments: [...item.attachments] }
            : { type: "", content: {}, attachments: [] };

        const sealed = await this.#cipher.sealJson(secret, associatedData(txnId, roomId));
        return { txnId, order, roomId, state, createdAt, notBefore, sendAt, eventId, refusal, tried, revision, sealed };
    }

    async #item({ sealed, order = 0, revision = 0, ...record }: OutboxRecord): Promise<OutboxItem> {
        const secret = await this.#cipher.openJson<SealedFields>(sealed, associatedData(record.txnId, record.roomId));
        return { ...record, ...secret, order, revision, persisted: true, progress: null };
    }
}

/** The stored outbox: encrypted records in their order, shared by all tabs. */

import { runTransaction } from "../database.ts";
import type { OutboxRecord, SealedData, SessionDatabase } from "../sessionDatabase.ts";
import type { AttachedFile, Attachment, Content, OutboxItem } from "./item.ts";
import type { OutboxCipher } from "./cipher.ts";
import { logged } from "../../model/failureLog.ts";

interface SealedFields {
    type: string;
    content: Content;
    attachments: Attachment[];
}

const associatedData = (txnId: string, roomId: string): string => `${txnId}|${roomId}`;

export class OutboxRecords {
    readonly #database: SessionDatabase;
    readonly #cipher: OutboxCipher;

    constructor(database: SessionDatabase, vault: OutboxCipher) {
        this.#database = database;
        this.#cipher = vault;
    }

    /** Stores an event with its files, and returns its position. */
    async add(item: OutboxItem, files: readonly { part: string; blob: Blob }[], order?: number): Promise<number> {
        const sealed = await this.#seal(item);
        const blobs = await Promise.all(
            files.map(async ({ part, blob }) => ({
                txnId: item.txnId,
                part,
                ...(await this.#cipher.seal(await blob.arrayBuffer(), `${item.txnId}|${part}`)),
            })),
        );
        const record: OutboxRecord = {
            ...(order === undefined ? {} : { order }),
            txnId: item.txnId,
            roomId: item.roomId,
            state: "waiting",
            createdAt: item.createdAt,
            eventId: null,
            refusal: null,
            tried: item.tried,
            sealed,
        };
        return runTransaction(
            this.#database,
            ["outbox", "blobs"],
            "readwrite",
            async (transaction) => {
                for (const blob of blobs) await transaction.objectStore("blobs").put(blob);
                return transaction.objectStore("outbox").add(record);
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
     * Changes a record in one transaction, so that `change` sees what other tabs wrote. `change` returns the new
     * record, null to delete it, or false to leave it. Returns the result.
     */
    async change(
        txnId: string,
        change: (record: OutboxRecord) => OutboxRecord | null | false,
    ): Promise<OutboxItem | null | false> {
        const after = await runTransaction(
            this.#database,
            ["outbox", "blobs"],
            "readwrite",
            async (transaction) => {
                const table = transaction.objectStore("outbox");
                const record = await table.index("txn").get(txnId);
                if (!record) return null;
                const wanted = change(record);
                if (wanted === false) return false;
                if (wanted === null) await table.delete(record.order as number);
                else await table.put(wanted);
                if (wanted === null || wanted.state === "sent") {
                    await transaction.objectStore("blobs").delete(IDBKeyRange.bound([txnId], [txnId, []]));
                }
                return wanted;
            },
            "strict",
        );
        return after ? this.#item(after) : after;
    }

    /** Encrypts new content, for use in `change`. */
    reseal(item: Pick<OutboxItem, "txnId" | "roomId" | "type" | "content" | "attachments">): Promise<SealedData> {
        return this.#seal(item);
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

    #seal(item: Pick<OutboxItem, "txnId" | "roomId" | "type" | "content" | "attachments">): Promise<SealedData> {
        const secret: SealedFields = { type: item.type, content: item.content, attachments: [...item.attachments] };
        return this.#cipher.sealJson(secret, associatedData(item.txnId, item.roomId));
    }

    async #item(record: OutboxRecord): Promise<OutboxItem> {
        const secret = await this.#cipher.openJson<SealedFields>(
            record.sealed,
            associatedData(record.txnId, record.roomId),
        );
        const { txnId, roomId, state, createdAt, eventId, refusal, tried } = record;
        const order = record.order as number;
        return {
            txnId,
            order,
            roomId,
            state,
            createdAt,
            eventId,
            refusal,
            tried,
            persisted: true,
            progress: null,
            ...secret,
        };
    }
}

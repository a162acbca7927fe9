/** The review queue: its API, and the keys with which this device reads it. */
import type { MatrixClient } from "matrix-js-sdk";
import { sendToRecords } from "../compliance/api.ts";
import { Identities } from "../sdk/identities.ts";
import type { ArchiveSchemas } from "./api.ts";
import { deriveReviewerKey, encryptNote, openMessage, type OpenedMessage, type Reader } from "./excerpts.ts";

export type Outcome = ArchiveSchemas["ReviewOutcome"];

export type OpenedItem = ArchiveSchemas["Item"] & {
    /** Null if the message was not encrypted for this reviewer. */
    opened: OpenedMessage | null;
};

export interface QueuePage {
    supervision: ArchiveSchemas["SupervisionStatus"] | null;
    /** The public key of this reviewer; null on a device that is not verified. */
    ownKey: string | null;
    items: OpenedItem[];
    next: number | null;
}

/** Whether the reviewer has seen what the archiver says about an item. Otherwise they can only escalate it. */
export const isOpened = ({ opened }: OpenedItem): boolean => !!opened?.reasons && opened.problem !== "altered";

export class ReviewQueue {
    readonly #identities: Identities;
    #reader: Reader;

    constructor(private readonly sdk: MatrixClient) {
        this.#identities = new Identities(sdk);
        this.#reader = { userId: sdk.getSafeUserId(), key: null, supervisorKey: null };
    }

    /** Without an outcome, it lists the open items. */
    async list(outcome: Outcome | null, from?: number): Promise<QueuePage> {
        const query = new URLSearchParams({ ...(outcome && { outcome }), ...(from && { from: String(from) }) });
        const page: ArchiveSchemas["ReviewList"] = await (await this.#send("GET", `?${query}`)).json();
        const reader = await this.#findKeys(page.supervision?.user_id);
        const open = async (item: ArchiveSchemas["Item"]): Promise<OpenedItem> => ({
            ...item,
            opened: item.message ? await openMessage(reader, item.message, item.decision?.note) : null,
        });
        return {
            supervision: page.supervision ?? null,
            ownKey: reader.key?.publicKey().toBase64() ?? null,
            items: await Promise.all(page.items.map(open)),
            next: page.next ?? null,
        };
    }

    async context(id: number): Promise<OpenedMessage[]> {
        const { messages }: ArchiveSchemas["ReviewContext"] = await (await this.#send("GET", `/${id}/context`)).json();
        return Promise.all(messages.map((message) => openMessage(this.#reader, message)));
    }

    /** A note is sent only for an item whose envelope the archiver has signed, because that says who can read the note. */
    decide(item: OpenedItem, outcome: Outcome, note: string): Promise<unknown> {
        const sealed = item.message && isOpened(item) && note.trim() ? encryptNote(item.message, note.trim()) : "";
        return this.#send("PUT", `/${item.item_id}/decision`, { outcome, note: sealed });
    }

    async #findKeys(supervisor: string | undefined): Promise<Reader> {
        let { key, supervisorKey } = this.#reader;
        const secrets = key ? null : await this.#identities.exportSecrets();
        if (secrets) key = await deriveReviewerKey(secrets.cross_signing.master_key);
        if (supervisor && !supervisorKey) {
            await this.#identities.fetch([supervisor]);
            const identity = await this.#identities.find(supervisor);
            supervisorKey = identity && !identity.changed ? identity.masterKey : null;
        }
        this.#reader = { ...this.#reader, key, supervisorKey };
        return this.#reader;
    }

    #send(method: string, path: string, body?: unknown): Promise<Response> {
        return sendToRecords(this.sdk, method, `/_alphorn/v1/archive/review/items${path}`, body);
    }
}

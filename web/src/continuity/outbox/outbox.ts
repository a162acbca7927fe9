/**
 * Events that have not arrived yet. Each one is stored on the device before it is shown, and keeps its transaction id,
 * so that the server stores it only once however often it is sent. It leaves the outbox when it is in the timeline.
 *
 * The user, the sender and the sync all change items. Every change goes through `#change`: one at a time, it decides on
 * the item as it is then, stores the result, and only then shows it. So no decision rests on an outdated state.
 *
 * An item that is taken back after an attempt may be on the server. It stays in its place as "withdrawn", without its
 * content. As soon as a response, an echo or the sender's search names its event, it becomes the deletion of that event.
 */

import { logged, logFailure } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import { isQuotaError } from "../database.ts";
import type { ServerClock } from "../serverClock.ts";
import { type AttachedFile, type Content, DELETION, isUnsent, type NewEvent, type OutboxItem } from "./item.ts";
import { keepsContent, type OutboxRecords } from "./records.ts";

/** Notifies other tabs. `BroadcastChannel` has this interface. */
export interface Channel {
    postMessage(message: unknown): void;
    onmessage: ((event: MessageEvent) => void) | null;
}

export interface OutboxDependencies {
    records: OutboxRecords | null;
    clock: ServerClock;
    channel: Channel | null;
    /** Creates a transaction id. */
    id: () => string;
    /** Frees space on a full device. Returns true if there may be some now. */
    freeSpace?: () => Promise<boolean>;
}

/** Stored items have integer positions. Items that could not be stored get one in between. */
const UNSAVED_ORDER_STEP = 0.001;
/** A request can still reach a frozen node after the first search, so a second one follows after this time. */
const SECOND_SEARCH_AFTER_MS = 10 * 60 * 1000;
/** The key and the counter of a file. */
const FILE_SECRET_BYTES = 40;

export interface OutboxView {
    items: readonly OutboxItem[];
    /** The number of items that no node has confirmed. */
    unsent: number;
    /** The number of items that were confirmed since the page was opened. */
    delivered: number;
}

/** Returns the changed item, null to remove it, or undefined to leave it. */
type Decision = (item: OutboxItem) => OutboxItem | null | undefined;

/** "required": the change fails if it cannot be stored. "optional": it has happened, whether or not it can be stored. */
type Storing = "required" | "optional";

function deletionOf(item: OutboxItem, eventId: string): OutboxItem {
    return {
        ...item,
        txnId: `${item.txnId}.back`,
        type: DELETION,
        content: { redacts: eventId },
        state: "waiting",
        notBefore: undefined,
        sendAt: undefined,
        tried: false,
    };
}

export class Outbox extends Store<OutboxView> {
    readonly #dependencies: OutboxDependencies;
    readonly #items = new Map<string, OutboxItem>();
    /** Files of items that could not be stored. */
    readonly #unsavedFiles = new Map<string, AttachedFile[]>();
    /** Items that are in the timeline, while their records are being removed. */
    readonly #echoed = new Set<string>();
    #delivered = 0;
    #additions: Promise<unknown> = Promise.resolve();
    #changes: Promise<unknown> = Promise.resolve();
    /** Called when there may be something to send. */
    onWork: () => void = () => {};

    constructor(parts: OutboxDependencies) {
        super({ items: [], unsent: 0, delivered: 0 });
        this.#dependencies = parts;
        if (parts.channel) parts.channel.onmessage = () => void this.load();
    }

    /** In server time. */
    now(): number {
        return this.#dependencies.clock.now();
    }

    /** Reads the stored items: at the start, and when another tab has changed them. */
    async load(): Promise<void> {
        await this.#inTurn(() => this.#read()).catch(logged("outbox"));

        // Version 1.2 kept the content of sent and withdrawn events.
        for (const { txnId } of this.#sortedItems().filter((item) => !keepsContent(item) && item.revision === 0))
            await this.#change(txnId, "optional", (item) => ({ ...item, type: "", content: {}, attachments: [] }));
    }

    /** Adds an event. When this resolves, it is stored, unless the device is full: see `persisted`. */
    add(event: NewEvent): Promise<OutboxItem> {
        // One after the other, because encrypting takes longer for long messages, and the order has to remain.
        const adding = this.#additions.then(() => this.#add(event));
        this.#additions = adding.catch(logged("outbox"));
        return adding;
    }

    /** Stores items that did not fit on a full device. Returns true if everything is stored. */
    persistUnsaved(): Promise<boolean> {
        const { records } = this.#dependencies;

        return this.#inTurn(async () => {
            if (!records) return false;

            for (const item of this.#sortedItems().filter((one) => !one.persisted && one.state !== "sent")) {
                await records.add(item, this.#unsavedFiles.get(item.txnId) ?? [], item.order);
                this.#unsavedFiles.delete(item.txnId);
                this.#show(item.txnId, { ...item, persisted: true });
            }
            return true;
        }).catch(logged("outbox", false));
    }

    /** Sends a refused event again, with the same transaction id. */
    retry(txnId: string): Promise<boolean> {
        return this.#change(txnId, "required", (item) =>
            item.state === "refused" ? { ...item, state: "waiting", refusal: null } : undefined,
        );
    }

    /** Takes an event back: it is not sent, or deleted if it turns out to have arrived. Returns false if it is too late. */
    discard(txnId: string): Promise<boolean> {
        return this.#change(txnId, "required", (item) => {
            if (!keepsContent(item) || this.#echoed.has(txnId)) return undefined;
            if (!item.tried || item.attachments.length > 0) return null;
            // A deletion cannot be deleted.
            if (item.type === DELETION) return item.state === "refused" ? null : undefined;

            return { ...item, state: "withdrawn", content: {}, refusal: null, notBefore: undefined };
        });
    }

    /** Ends the time in which deletions can be undone. */
    async releaseHeld(): Promise<void> {
        await this.#additions;

        for (const { txnId } of this.#sortedItems().filter((item) => item.state === "waiting" && item.notBefore))
            await this.#change(txnId, "optional", (item) => ({ ...item, notBefore: undefined }));
    }

    /** An event of this user is in the timeline: its item is no longer needed. Returns true if there was one. */
    confirmEcho(eventId: string, txnId: string | undefined): boolean {
        const item = txnId ? this.#items.get(txnId) : this.#sortedItems().find((one) => one.eventId === eventId);
        if (!item || this.#echoed.has(item.txnId)) return false;

        if (keepsContent(item)) this.#delivered += 1;
        if (item.state !== "withdrawn") this.#echoed.add(item.txnId);
        this.#publish();

        void this.#change(item.txnId, "optional", (now) =>
            now.state === "withdrawn" ? deletionOf(now, eventId) : null,
        ).finally(() => this.#echoed.delete(item.txnId));
        return true;
    }

    /** For the sender: marks an event as being sent. Returns null if it has been taken back, or has arrived. */
    async claim(txnId: string): Promise<OutboxItem | null> {
        await this.#change(txnId, "required", (item) =>
            item.state === "waiting" ? { ...item, state: "sending", tried: true } : undefined,
        );

        const item = this.#items.get(txnId);
        return item?.state === "sending" ? item : null;
    }

    /** For the sender: stores the result of an attempt. Without an event id or a refusal, it is unknown. */
    async recordResult(txnId: string, outcome: Partial<Pick<OutboxItem, "eventId" | "refusal">>): Promise<void> {
        const { eventId = null, refusal = null } = outcome;

        await this.#change(txnId, "optional", (item) => {
            const isScheduled = item.sendAt !== undefined;
            if (item.state === "withdrawn") return eventId && !isScheduled ? deletionOf(item, eventId) : undefined;
            if (!eventId)
                return { ...item, state: refusal ? "refused" : "waiting", refusal, progress: null, hasFailed: true };

            if (!this.#echoed.has(txnId)) this.#delivered += 1;
            // A scheduled event has no echo.
            return isScheduled ? null : { ...item, state: "sent", eventId };
        });
    }

    /** For the sender: stores the content after its files have been uploaded. The event itself has not been tried. */
    async recordUpload(txnId: string, content: Content): Promise<void> {
        const fresh = { state: "waiting", tried: false, hasFailed: false, progress: null } as const;

        await this.#change(txnId, "optional", (item) => ({ ...item, ...fresh, content, attachments: [] }));
    }

    /** For the sender: stores whether the server has a withdrawn event. */
    async recordSearch(txnId: string, eventId: string | null): Promise<void> {
        await this.#change(txnId, "optional", (item) => {
            if (eventId) return deletionOf(item, eventId);

            return item.notBefore ? null : { ...item, notBefore: this.now() + SECOND_SEARCH_AFTER_MS };
        });
    }

    setProgress(txnId: string, done: number): void {
        const item = this.#items.get(txnId);
        if (item?.state !== "sending") return;

        this.#items.set(txnId, { ...item, progress: done });
        this.#publish();
    }

    async files(item: OutboxItem): Promise<AttachedFile[]> {
        return this.#unsavedFiles.get(item.txnId) ?? (await this.#dependencies.records?.files(item)) ?? [];
    }

    stateOf(txnId: string): OutboxItem["state"] | null {
        return this.#items.get(txnId)?.state ?? null;
    }

    /** Removes old sent items that never appeared in a timeline because of a gap. */
    async discardOldSent(olderThanMs: number): Promise<void> {
        const before = this.now() - olderThanMs;

        for (const { txnId } of this.#sortedItems().filter((item) => item.state === "sent" && item.createdAt <= before))
            await this.#change(txnId, "optional", () => null);
    }

    async #add({ attachments: files = [], createdAt, holdMs, ...event }: NewEvent): Promise<OutboxItem> {
        const item: OutboxItem = {
            ...event,
            txnId: this.#dependencies.id(),
            order: 0,
            attachments: files.map(({ blob, ...file }) => ({
                ...file,
                type: blob.type,
                size: blob.size,
                secret: [...crypto.getRandomValues(new Uint8Array(FILE_SECRET_BYTES))],
            })),
            state: "waiting",
            createdAt: createdAt ?? this.now(),
            notBefore: holdMs ? this.now() + holdMs : undefined,
            eventId: null,
            refusal: null,
            tried: false,
            persisted: true,
            progress: null,
            revision: 0,
        };

        const order = await this.#write(item, files);
        const lastOrder = this.#sortedItems().at(-1)?.order ?? 0;
        const added = { ...item, order: order ?? lastOrder + UNSAVED_ORDER_STEP, persisted: order !== null };
        if (order === null) this.#unsavedFiles.set(item.txnId, [...files]);

        // A read may have found the record first.
        if (!this.#items.has(item.txnId)) this.#show(item.txnId, added);
        this.#notifyTabs();
        return added;
    }

    async #write(item: OutboxItem, files: readonly { part: string; blob: Blob }[]): Promise<number | null> {
        const { records, freeSpace } = this.#dependencies;
        if (!records) return null;
        for (const attempt of [1, 2]) {
            try {
                return await records.add(item, files);
            } catch (error) {
                // A new message is worth more than old history.
                if (attempt === 2 || !isQuotaError(error) || !(await freeSpace?.().catch(logged("outbox", false))))
                    return null;
            }
        }
        return null;
    }

    /** Returns false if the item is gone, or `decide` has left it. */
    #change(txnId: string, storing: Storing, decide: Decision): Promise<boolean> {
        return this.#inTurn(async () => {
            for (;;) {
                const item = this.#items.get(txnId);
                const next = item && decide(item);
                if (!item || next === undefined) return false;

                if (await this.#store(item, next, storing)) return true;
            }
        });
    }

    /** Returns false if another tab was faster. Its change is then shown, and the caller has to decide again. */
    async #store(item: OutboxItem, next: OutboxItem | null, storing: Storing): Promise<boolean> {
        const { records } = this.#dependencies;
        let shown = next;

        try {
            if (item.persisted && records) {
                const revised = next && { ...next, revision: item.revision + 1 };
                if (!(await records.replace(item, revised))) {
                    await this.#read();
                    return false;
                }
                shown = revised;
                this.#notifyTabs();
            }
        } catch (error) {
            if (storing === "required") throw error;
            logFailure("outbox", error);
        }

        this.#show(item.txnId, shown);
        return true;
    }

    async #read(): Promise<void> {
        const known = this.#sortedItems();
        const stored = await this.#dependencies.records?.all();
        if (!stored) return;

        const found = new Set(stored.map((item) => item.txnId));
        for (const { txnId, persisted } of known) if (persisted && !found.has(txnId)) this.#items.delete(txnId);
        // This page knows more than the record of the same revision: running requests, and the text of what is sent.
        for (const item of stored)
            if (this.#items.get(item.txnId)?.revision !== item.revision) this.#items.set(item.txnId, item);

        this.#publish();
        this.onWork();
    }

    #inTurn<T>(work: () => Promise<T>): Promise<T> {
        const result = this.#changes.then(work);
        this.#changes = Promise.allSettled([result]);
        return result;
    }

    #show(txnId: string, item: OutboxItem | null): void {
        this.#items.delete(txnId);
        if (item) this.#items.set(item.txnId, item);
        if (!item?.attachments.length) this.#unsavedFiles.delete(txnId);

        this.#publish();
        this.onWork();
    }

    #sortedItems(): OutboxItem[] {
        return [...this.#items.values()].sort((a, b) => a.order - b.order);
    }

    #publish(): void {
        const items = this.#sortedItems().filter(({ txnId }) => !this.#echoed.has(txnId));
        this.set({ items, unsent: items.filter(isUnsent).length, delivered: this.#delivered });
    }

    #notifyTabs(): void {
        this.#dependencies.channel?.postMessage("changed");
    }
}

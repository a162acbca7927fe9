/**
 * Events that have not arrived yet. Each one is stored on the device before it is shown, and keeps its transaction id,
 * so that the server stores it only once however often it is sent. It leaves the outbox when it is in the timeline.
 */

import { Store } from "../../model/store.ts";
import type { ServerClock } from "../serverClock.ts";
import { isQuotaError } from "../database.ts";
import { laneOf, resolvePendingIds, type AttachedFile, type Content, type Draft, type OutboxItem } from "./item.ts";
import type { OutboxRecord } from "../sessionDatabase.ts";
import type { OutboxRecords } from "./records.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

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

export interface OutboxView {
    items: readonly OutboxItem[];
    /** The number of items that no node has confirmed. */
    unsent: number;
    /** The number of items that were confirmed since the page was opened. */
    delivered: number;
}

export class Outbox extends Store<OutboxView> {
    readonly #dependencies: OutboxDependencies;
    readonly #items = new Map<string, OutboxItem>();
    /** Files of items that could not be stored. */
    readonly #unsavedFiles = new Map<string, AttachedFile[]>();
    /** Event ids of sent items, for items that refer to them. */
    readonly #eventIds = new Map<string, string>();
    #delivered = 0;
    #additions: Promise<unknown> = Promise.resolve();
    /** Called when there may be something to send. */
    onWork: () => void = () => {};
    /** Called when an event appears that the user had withdrawn. */
    onWithdrawnEcho: (item: OutboxItem, eventId: string) => void = () => {};

    constructor(parts: OutboxDependencies) {
        super({ items: [], unsent: 0, delivered: 0 });
        this.#dependencies = parts;
        if (parts.channel) parts.channel.onmessage = () => void this.load();
    }

    /** Reads the stored items: at the start, and when another tab has changed them. */
    async load(): Promise<void> {
        const { records } = this.#dependencies;
        if (!records) return;
        const all = await records.all().catch(logged("outbox", null));
        if (!all) return;
        const found = new Set(all.map((item) => item.txnId));
        for (const item of this.#items.values()) {
            if (item.persisted && !found.has(item.txnId)) this.#items.delete(item.txnId);
        }
        for (const item of all) {
            const own = this.#items.get(item.txnId);
            // Only the sending tab knows about running requests.
            const state = own?.state === "sending" && item.state === "waiting" ? "sending" : item.state;
            if (item.eventId) this.#eventIds.set(item.txnId, item.eventId);
            this.#items.set(item.txnId, { ...item, state, progress: own?.progress ?? null });
        }
        this.#publish();
        this.onWork();
    }

    /** Adds an event. When this resolves, it is stored, unless the device is full: see `persisted`. */
    add(draft: Draft): Promise<OutboxItem> {
        // One after the other, because encrypting takes longer for long messages, and the order has to remain.
        const adding = this.#additions.then(() => this.#add(draft));
        this.#additions = adding.catch(logged("outbox"));
        return adding;
    }

    async #add(draft: Draft): Promise<OutboxItem> {
        const files = draft.attachments ?? [];
        const item: OutboxItem = {
            txnId: this.#dependencies.id(),
            order: 0,
            roomId: draft.roomId,
            type: draft.type,
            content: draft.content,
            attachments: files.map(({ part, name, blob }) => ({
                part,
                name,
                type: blob.type,
                size: blob.size,
                secret: [...crypto.getRandomValues(new Uint8Array(40))],
            })),
            state: "waiting",
            createdAt: this.#dependencies.clock.now(),
            eventId: null,
            refusal: null,
            tried: false,
            persisted: true,
            progress: null,
        };
        const order = await this.#write(item, files);
        const taken =
            order === null
                ? { ...item, order: this.#lastOrder() + UNSAVED_ORDER_STEP, persisted: false }
                : { ...item, order };
        if (order === null) this.#unsavedFiles.set(item.txnId, [...files]);
        this.#setItem(taken);
        this.#notifyTabs();
        this.onWork();
        return taken;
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

    /** Stores items that did not fit on a full device. Returns true if everything is stored. */
    async persistUnsaved(): Promise<boolean> {
        for (const item of this.#sortedItems()) {
            if (item.persisted || (item.state !== "waiting" && item.state !== "sending")) continue;
            const files = this.#unsavedFiles.get(item.txnId) ?? [];
            try {
                await this.#dependencies.records?.add(item, files, item.order);
            } catch (error) {
                logFailure("outbox", error);
                return false;
            }
            const now = this.#items.get(item.txnId);
            if (now?.state === "waiting" || now?.state === "sending") this.#setItem({ ...now, persisted: true });
            // It was sent in the meantime.
            else await this.#dependencies.records?.change(item.txnId, () => null).catch(logged("outbox"));
            this.#unsavedFiles.delete(item.txnId);
        }
        return this.#dependencies.records !== null;
    }

    /** Changes the content of a waiting event. Returns false if it has been sent. */
    async edit(txnId: string, content: Content): Promise<boolean> {
        const item = this.#items.get(txnId);
        if (!item || item.state === "sent" || item.state === "sending" || item.state === "withdrawn") return false;
        if (item.tried && item.state === "waiting") {
            // A node may have stored the old text under this transaction id: withdraw it, and send a new event.
            if (!(await this.discard(txnId))) return false;
            await this.add({ roomId: item.roomId, type: item.type, content });
            return true;
        }
        const changed = { ...item, content, state: "waiting" as const, refusal: null };
        return this.#change(changed, await this.#dependencies.records?.reseal(changed));
    }

    /** Sends a refused event again, with the same transaction id. */
    async retry(txnId: string): Promise<boolean> {
        const item = this.#items.get(txnId);
        if (item?.state !== "refused") return false;
        return this.#change({ ...item, state: "waiting", refusal: null });
    }

    /** Removes an event. Returns false if it has been sent. */
    async discard(txnId: string): Promise<boolean> {
        const item = this.#items.get(txnId);
        const isUploading = !!item?.attachments.length;
        if (!item || item.state === "sent" || (item.state === "sending" && !isUploading)) return false;
        const certain = isUploading || !item.tried || item.state === "refused";
        if (!item.persisted || !this.#dependencies.records) {
            if (certain) this.#deleteItem(txnId);
            else this.#setItem({ ...item, state: "withdrawn" });
            return true;
        }
        const after = await this.#dependencies.records.change(txnId, (record) => {
            if (record.state === "sent") return false;
            if (record.tried && record.state === "waiting" && !this.#items.get(txnId)?.attachments.length)
                return { ...record, state: "withdrawn" };
            return null;
        });
        if (after === false) return false;
        if (after === null) this.#deleteItem(txnId);
        else if (this.#items.has(txnId)) this.#setItem(after);
        this.#notifyTabs();
        return true;
    }

    /** An event of this user is in the timeline: its item is no longer needed. Returns true if there was one. */
    confirmEcho(eventId: string, txnId: string | undefined): boolean {
        const item = txnId ? this.#items.get(txnId) : [...this.#items.values()].find((one) => one.eventId === eventId);
        if (!item) return false;
        if (item.state === "withdrawn") this.onWithdrawnEcho(item, eventId);
        this.#eventIds.set(item.txnId, eventId);
        if (item.state !== "sent" && item.state !== "withdrawn") this.#delivered += 1;
        void this.#dependencies.records
            ?.change(item.txnId, () => null)
            .then(
                () => this.#notifyTabs(),
                () => {},
            );
        this.#deleteItem(item.txnId);
        return true;
    }

    /** For the sender: the next event of each lane, oldest first. An event waits for an upload that it refers to. */
    nextPerLane(): OutboxItem[] {
        const first = new Map<string, OutboxItem>();
        const notUploading = (txnId: string) =>
            this.stateOf(txnId) !== "refused" && this.#items.get(txnId)?.attachments.length ? null : txnId;
        for (const item of this.#sortedItems()) {
            if (item.state !== "waiting" && item.state !== "sending") continue;
            if (!first.has(laneOf(item)) && resolvePendingIds(item.content, notUploading))
                first.set(laneOf(item), item);
        }
        return [...first.values()].filter((item) => item.state === "waiting");
    }

    /** For the sender: marks an event as being sent. Returns null if another tab was faster. */
    async claim(txnId: string): Promise<OutboxItem | null> {
        const item = this.#items.get(txnId);
        if (item?.state !== "waiting") return null;
        if (!item.persisted || !this.#dependencies.records)
            return this.#setItem({ ...item, state: "sending", tried: true });
        const after = await this.#dependencies.records.change(txnId, (record) =>
            record.state === "waiting" ? { ...record, tried: true } : false,
        );
        if (!after) {
            if (after === null) this.#deleteItem(txnId);
            return null;
        }
        // The event may have arrived in the timeline during the write.
        // A full device may not have stored the result of the upload.
        const known = item.attachments.length < after.attachments.length ? item : after;
        return this.#items.has(txnId) ? this.#setItem({ ...known, state: "sending" }) : null;
    }

    /** For the sender: stores the result of an attempt. */
    async recordResult(txnId: string, outcome: Partial<Pick<OutboxItem, "eventId" | "refusal">>): Promise<void> {
        const item = this.#items.get(txnId);
        if (outcome.eventId) this.#eventIds.set(txnId, outcome.eventId);
        // The event arrived in the timeline before the response.
        if (!item) return;
        const state = outcome.eventId ? "sent" : outcome.refusal ? "refused" : "waiting";
        if (state === "sent") this.#delivered += 1;
        const changed: OutboxItem = { ...item, ...outcome, state, progress: null };
        if (state === "sent") this.#unsavedFiles.delete(txnId);
        if (state !== "waiting" && item.persisted) {
            const { eventId, refusal } = changed;
            await this.#dependencies.records
                ?.change(txnId, (record) => ({ ...record, state, eventId, refusal }))
                .catch(logged("outbox"));
        }
        if (!this.#items.has(txnId)) return;
        this.#setItem(changed);
        if (state !== "waiting") this.#notifyTabs();
    }

    /** For the sender: stores the content after its files have been uploaded. */
    async setUploadedContent(item: OutboxItem, content: Content): Promise<OutboxItem> {
        const changed = { ...item, content, attachments: [], progress: null };
        const sealed = item.persisted ? await this.#dependencies.records?.reseal(changed) : undefined;
        if (sealed)
            await this.#dependencies.records
                ?.change(item.txnId, (record) => ({ ...record, sealed }))
                .catch(logged("outbox"));
        return this.#items.has(item.txnId) ? this.#setItem(changed) : changed;
    }

    setProgress(txnId: string, done: number): void {
        const item = this.#items.get(txnId);
        if (item) this.#setItem({ ...item, progress: done });
    }

    async files(item: OutboxItem): Promise<AttachedFile[]> {
        return this.#unsavedFiles.get(item.txnId) ?? (await this.#dependencies.records?.files(item)) ?? [];
    }

    eventIdOf(txnId: string): string | null {
        return this.#eventIds.get(txnId) ?? null;
    }

    stateOf(txnId: string): OutboxItem["state"] | null {
        return this.#items.get(txnId)?.state ?? null;
    }

    /** Removes old sent items that never appeared in a timeline because of a gap. */
    async discardOldSent(olderThanMs: number): Promise<void> {
        const before = this.#dependencies.clock.now() - olderThanMs;
        for (const item of [...this.#items.values()]) {
            if ((item.state !== "sent" && item.state !== "withdrawn") || item.createdAt > before) continue;
            await this.#dependencies.records?.change(item.txnId, () => null).catch(logged("outbox"));
            this.#deleteItem(item.txnId);
        }
    }

    async #change(changed: OutboxItem, sealed?: OutboxRecord["sealed"]): Promise<boolean> {
        if (changed.persisted && this.#dependencies.records) {
            const { state, refusal } = changed;
            const after = await this.#dependencies.records
                .change(changed.txnId, (record) => {
                    if (record.state === "sent" || record.state === "withdrawn") return false;
                    if (record.tried && record.state === "waiting") return false;
                    return {
                        ...record,
                        state: state as OutboxRecord["state"],
                        refusal,
                        sealed: sealed ?? record.sealed,
                    };
                })
                .catch(() => false as const);
            if (!after) return false;
        }
        this.#setItem(changed);
        this.#notifyTabs();
        this.onWork();
        return true;
    }

    #sortedItems(): OutboxItem[] {
        return [...this.#items.values()].sort((a, b) => a.order - b.order);
    }

    #lastOrder(): number {
        return Math.max(0, ...[...this.#items.values()].map((item) => item.order));
    }

    #setItem(item: OutboxItem): OutboxItem {
        this.#items.set(item.txnId, item);
        this.#publish();
        return item;
    }

    #deleteItem(txnId: string): void {
        this.#unsavedFiles.delete(txnId);
        if (this.#items.delete(txnId)) this.#publish();
    }

    #publish(): void {
        const items = this.#sortedItems();
        const unsent = items.filter((item) => item.state === "waiting" || item.state === "sending").length;
        this.set({ items, unsent, delivered: this.#delivered });
    }

    #notifyTabs(): void {
        this.#dependencies.channel?.postMessage("changed");
    }
}

/**
 * Which event leaves next. The events of a room leave in the order in which they were written, with these exceptions:
 *
 * - An event waits for an earlier file only for ten seconds of being connected, and an urgent one not at all. It then
 *   overtakes the file, and so do all later events.
 * - A deletion that can still be undone holds nothing up.
 * - A reaction has no place in the conversation, so it does not wait for a file. It may confirm a critical message.
 * - Scheduling has a lane of its own, because the server can put it off for long.
 */

import { urgencyOf } from "../../model/compose.ts";
import type { Runtime } from "../runtime.ts";
import { isUnsent, type OutboxItem } from "./item.ts";

export const FILE_WAIT_MAX_MS = 10_000;

export const isUpload = (item: OutboxItem): boolean => item.attachments.length > 0;

export type LaneKind = "upload" | "send" | "schedule";

export const laneKindOf = (item: OutboxItem): LaneKind =>
    isUpload(item) ? "upload" : item.sendAt === undefined ? "send" : "schedule";

/** The events of a lane go one after the other. */
export function laneOf(item: OutboxItem): string {
    return `${laneKindOf(item)} ${item.roomId}`;
}

/** The files of the room that were written before the item, and are not uploaded yet. */
export function uploadsBefore(item: OutboxItem, items: readonly OutboxItem[]): OutboxItem[] {
    return items.filter(
        (one) => one.roomId === item.roomId && one.order < item.order && isUpload(one) && isUnsent(one),
    );
}

export interface Plan {
    /** The first event of each lane that has one to send, oldest first. */
    due: OutboxItem[];
    /** When that changes by itself. */
    changesInMs: number;
}

export class SendingOrder {
    readonly #runtime: Runtime;
    /** When each item stops waiting for files, on a clock that only runs while the device is connected. */
    readonly #deadlines = new Map<string, number>();
    readonly #overtaken = new Set<string>();
    #earlierConnectionsMs = 0;
    #connectedSince: number | null;

    constructor(runtime: Runtime) {
        this.#runtime = runtime;
        this.#connectedSince = runtime.elapsed();
    }

    setConnected(isConnected: boolean): void {
        if (isConnected) this.#connectedSince ??= this.#runtime.elapsed();
        else {
            this.#earlierConnectionsMs += this.#connectionMs();
            this.#connectedSince = null;
        }
    }

    /** Neither this item nor one before it waits for a file any longer. */
    overtake(item: OutboxItem, items: readonly OutboxItem[]): void {
        for (const { txnId } of uploadsBefore(item, items)) this.#overtaken.add(txnId);
    }

    /** `now` is the server's time. */
    plan(items: readonly OutboxItem[], now: number): Plan {
        const open = items.filter((item) => isUnsent(item) || item.state === "withdrawn");
        this.#forgetAllBut(open);

        const uploads = open.filter(isUpload);
        const waitsMs = new Map(open.map((item) => [item, this.#patienceMs(item, now)]));
        for (const [item, ms] of waitsMs) if (ms <= 0) this.overtake(item, uploads);

        const first = new Map<string, OutboxItem>();
        let changesInMs = Infinity;
        for (const [item, patienceMs] of waitsMs) {
            const heldMs = (item.notBefore ?? now) - now;
            const waitsForFile =
                patienceMs < Infinity && uploadsBefore(item, uploads).some(({ txnId }) => !this.#overtaken.has(txnId));

            if (heldMs > 0) changesInMs = Math.min(changesInMs, heldMs);
            else if (waitsForFile && this.#connectedSince !== null) changesInMs = Math.min(changesInMs, patienceMs);
            else if (!waitsForFile && !first.has(laneOf(item))) first.set(laneOf(item), item);
        }

        return { due: [...first.values()].filter(({ state }) => state !== "sending"), changesInMs };
    }

    /** How much longer the item would wait for a file. Infinity if files do not concern it. */
    #patienceMs(item: OutboxItem, now: number): number {
        const isInOrder = !isUpload(item) && item.sendAt === undefined && item.type !== "m.reaction";
        if (!isInOrder || item.state === "withdrawn") return Infinity;
        if (urgencyOf(item.content)) return 0;

        const connectedMs = this.#earlierConnectionsMs + this.#connectionMs();
        // It may have waited for a file that was being prepared.
        const waitedMs = Math.min(Math.max(0, now - item.createdAt), this.#connectionMs());
        const deadline = this.#deadlines.get(item.txnId) ?? connectedMs - waitedMs + FILE_WAIT_MAX_MS;
        this.#deadlines.set(item.txnId, deadline);

        return deadline - connectedMs;
    }

    #connectionMs(): number {
        return this.#connectedSince === null ? 0 : this.#runtime.elapsed() - this.#connectedSince;
    }

    #forgetAllBut(items: readonly OutboxItem[]): void {
        const ids = new Set(items.map(({ txnId }) => txnId));

        for (const known of [this.#deadlines, this.#overtaken])
            for (const txnId of known.keys()) if (!ids.has(txnId)) known.delete(txnId);
    }
}

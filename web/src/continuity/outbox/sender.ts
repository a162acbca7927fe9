/** Sends the outbox: one tab at a time, the events of each lane in order, several lanes in parallel. */

import { logged, logFailure } from "../../model/failureLog.ts";
import { isConversation, relationsOf, withSendingMarks } from "../../model/sendingMarks.ts";
import { pause, type Runtime } from "../runtime.ts";
import { type Content, type OutboxItem, RejectedError, RetryLaterError, type Transport } from "./item.ts";
import { isUpload, type LaneKind, laneKindOf, laneOf, SendingOrder, uploadsBefore } from "./order.ts";
import type { Outbox } from "./outbox.ts";

/** A lock that all tabs share. `navigator.locks` has this interface. */
export interface Locks {
    request(name: string, options: { signal?: AbortSignal }, work: () => Promise<void>): Promise<unknown>;
}

const ROOMS_AT_ONCE = 4;
const UPLOADS_AT_ONCE = 2;
const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 10_000;
/** The clock can be corrected while an item is held, so a long wait is planned again after this time. */
const PLAN_MAX_MS = 60_000;

export class Sender {
    readonly #runtime: Runtime;
    readonly #outbox: Outbox;
    readonly #transport: Transport;
    readonly #order: SendingOrder;
    readonly #stop = new AbortController();
    /** Lanes that are sending or waiting for a retry. */
    readonly #activeLanes = new Map<string, { kind: LaneKind; sleep?: AbortController }>();
    #isLeader = false;
    #timer: unknown = null;

    constructor(runtime: Runtime, outbox: Outbox, transport: Transport) {
        this.#runtime = runtime;
        this.#outbox = outbox;
        this.#transport = transport;
        this.#order = new SendingOrder(runtime);
    }

    /** Sends as soon as no other tab does. */
    start(locks: Locks | null, name: string): void {
        const lead = async (): Promise<void> => {
            if (this.#stop.signal.aborted) return;
            this.#isLeader = true;
            this.#outbox.onWork = () => this.#startLanes();
            // An earlier page may have left deletions that nobody can undo any more, and events that it was sending.
            if (this.#outbox.getSnapshot().items.some(({ notBefore }) => notBefore)) await this.#outbox.releaseHeld();
            await this.#outbox.load();
            this.#startLanes();
            await new Promise<void>((resolve) => this.#stop.signal.addEventListener("abort", () => resolve()));
            this.#isLeader = false;
        };
        if (!locks) void lead();
        else void locks.request(name, { signal: this.#stop.signal }, lead).catch(logged("sender"));
    }

    stop(): void {
        this.#stop.abort();
        this.#runtime.clearTimeout(this.#timer);
        for (const { sleep } of this.#activeLanes.values()) sleep?.abort();
    }

    /** Retries immediately after the connection has recovered. */
    retryNow(): void {
        for (const { sleep } of this.#activeLanes.values()) sleep?.abort();
        this.#startLanes();
    }

    /** Only the time with a connection counts as waiting for a file. */
    setConnected(isConnected: boolean): void {
        this.#order.setConnected(isConnected);
        this.#startLanes();
    }

    /** These items, and those before them, wait neither for a file nor for a retry. */
    hurry(items: readonly OutboxItem[]): void {
        for (const item of items) this.#order.overtake(item, this.#outbox.getSnapshot().items);
        if (items.length > 0) this.retryNow();
    }

    #plan() {
        return this.#order.plan(this.#outbox.getSnapshot().items, this.#outbox.now());
    }

    #startLanes(): void {
        if (!this.#isLeader || this.#stop.signal.aborted) return;
        const { due, changesInMs } = this.#plan();

        this.#runtime.clearTimeout(this.#timer);
        if (changesInMs < Infinity)
            this.#timer = this.#runtime.setTimeout(() => this.#startLanes(), Math.min(changesInMs, PLAN_MAX_MS));

        for (const item of due) {
            const alike = [...this.#activeLanes.values()].filter((lane) => lane.kind === laneKindOf(item));
            const hasRoom = alike.length < (isUpload(item) ? UPLOADS_AT_ONCE : ROOMS_AT_ONCE);
            if (hasRoom && !this.#activeLanes.has(laneOf(item))) void this.#sendLane(item);
        }
    }

    async #sendLane(first: OutboxItem): Promise<void> {
        const name = laneOf(first);
        const lane = { kind: laneKindOf(first), sleep: new AbortController() };
        let [item, waitMs]: [OutboxItem | undefined, number] = [first, RETRY_MIN_MS];
        this.#activeLanes.set(name, lane);

        try {
            while (item && this.#isLeader && !this.#stop.signal.aborted) {
                const afterMs = await this.#attempt(item);
                if (afterMs === null) waitMs = RETRY_MIN_MS;
                else {
                    lane.sleep = new AbortController();
                    const jitter = 1 + this.#runtime.random() / 2;
                    await pause(this.#runtime, Math.max(afterMs, waitMs) * jitter, lane.sleep.signal).catch(() => {
                        waitMs = RETRY_MIN_MS;
                    });
                    waitMs = Math.min(waitMs * 2, RETRY_MAX_MS);
                }

                item = this.#plan().due.find((one) => laneOf(one) === name);
            }
        } finally {
            this.#activeLanes.delete(name);
            this.#startLanes();
        }
    }

    /** Returns null if the next event can follow, otherwise the minimum time to wait. */
    async #attempt(due: OutboxItem): Promise<number | null> {
        try {
            await (due.state === "withdrawn" ? this.#recall(due) : this.#send(due.txnId));
            return null;
        } catch (error) {
            logFailure("send", error);
            return error instanceof RetryLaterError ? error.afterMs : 0;
        }
    }

    /** Throws if the attempt has to be repeated. */
    async #send(txnId: string): Promise<void> {
        const outbox = this.#outbox;
        const item = await outbox.claim(txnId);
        if (!item) return;

        // What is taken back must not leave later, with a request that is still waiting for a node.
        const cancel = new AbortController();
        const unsubscribe = outbox.subscribe(() => {
            const state = outbox.stateOf(txnId);
            if (isUpload(item) ? state !== "sending" || this.#stop.signal.aborted : state === "withdrawn")
                cancel.abort();
        });

        try {
            if (isUpload(item)) return await this.#upload(item, cancel.signal);

            const eventId = await this.#transport.send({ ...item, content: this.#marked(item) }, cancel.signal);
            await outbox.recordResult(txnId, { eventId });
        } catch (error) {
            const refusal = error instanceof RejectedError ? { errcode: error.errcode, reason: error.reason } : null;
            const isCancelled = cancel.signal.aborted;
            await outbox.recordResult(txnId, { refusal });

            if (!refusal && !isCancelled) throw error;
            if (refusal) logFailure("send", error);
        } finally {
            unsubscribe();
        }
    }

    /** Afterwards, the event waits in the lane of its room. */
    async #upload(item: OutboxItem, signal: AbortSignal): Promise<void> {
        const onProgress = (done: number): void => this.#outbox.setProgress(item.txnId, done);
        const content = await this.#transport.upload(item, await this.#outbox.files(item), onProgress, signal);

        await this.#outbox.recordUpload(item.txnId, withSendingMarks(content, { id: item.txnId }));
    }

    async #recall(item: OutboxItem): Promise<void> {
        // A user who may not read the room cannot delete anything in it either.
        const eventId = await this.#transport.recall(item).catch((error: unknown) => {
            if (!(error instanceof RejectedError)) throw error;
            logFailure("recall", error);
            return null;
        });

        await this.#outbox.recordSearch(item.txnId, eventId);
    }

    /** Tells readers if the message is late, or if files of its thread belong before it. */
    #marked(item: OutboxItem): Content {
        if (!isConversation(item)) return item.content;

        const dueAt = item.sendAt ?? item.createdAt;
        const { thread } = relationsOf(item.content);
        const overtaken = item.sendAt === undefined ? uploadsBefore(item, this.#outbox.getSnapshot().items) : [];

        return withSendingMarks(item.content, {
            id: item.sendAt === undefined ? undefined : item.txnId,
            written: { at: item.createdAt, lateMs: this.#outbox.now() - dueAt },
            earlierFiles: overtaken
                .filter((file) => relationsOf(file.content).thread === thread)
                .map((file) => file.txnId),
        });
    }
}

/** Sends the outbox: one tab at a time, the events of each lane in order, several lanes in parallel. */

import { pause, type Runtime } from "../runtime.ts";
import {
    resolvePendingIds,
    RetryLaterError,
    type OutboxItem,
    RejectedError,
    type Transport,
    laneOf,
    UPLOAD_LANE,
} from "./item.ts";
import type { Outbox } from "./outbox.ts";
import { logged, logFailure } from "../../model/failureLog.ts";

/** A lock that all tabs share. `navigator.locks` has this interface. */
export interface Locks {
    request(name: string, options: { signal?: AbortSignal }, work: () => Promise<void>): Promise<unknown>;
}

const ROOMS_AT_ONCE = 4;
const UPLOADS_AT_ONCE = 2;
const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 10_000;

export class Sender {
    readonly #runtime: Runtime;
    readonly #outbox: Outbox;
    readonly #transport: Transport;
    readonly #stop = new AbortController();
    /** Lanes that are sending or waiting for a retry. */
    readonly #activeLanes = new Map<string, AbortController>();
    #isLeader = false;

    constructor(runtime: Runtime, outbox: Outbox, transport: Transport) {
        this.#runtime = runtime;
        this.#outbox = outbox;
        this.#transport = transport;
    }

    /** Sends as soon as no other tab does. */
    start(locks: Locks | null, name: string): void {
        const lead = async (): Promise<void> => {
            if (this.#stop.signal.aborted) return;
            this.#isLeader = true;
            this.#outbox.onWork = () => this.#startLanes();
            this.#outbox.onWithdrawnEcho = (item, eventId) => void this.#redactWithdrawn(item, eventId);
            // The previous tab may have left events that it was sending.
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
        for (const room of this.#activeLanes.values()) room.abort();
    }

    /** Retries immediately after the connection has recovered. */
    retryNow(): void {
        for (const waiting of this.#activeLanes.values()) waiting.abort();
        this.#startLanes();
    }

    #startLanes(): void {
        if (!this.#isLeader || this.#stop.signal.aborted) return;
        for (const item of this.#outbox.nextPerLane()) {
            const [lane, isUpload] = [laneOf(item), item.attachments.length > 0];
            const alike = [...this.#activeLanes.keys()].filter((other) => other.startsWith(UPLOAD_LANE) === isUpload);
            if (alike.length < (isUpload ? UPLOADS_AT_ONCE : ROOMS_AT_ONCE) && !alike.includes(lane))
                void this.#sendLane(lane);
        }
    }

    async #sendLane(lane: string): Promise<void> {
        let waitMs = RETRY_MIN_MS;
        this.#activeLanes.set(lane, new AbortController());
        try {
            while (this.#isLeader && !this.#stop.signal.aborted) {
                const item = this.#outbox.nextPerLane().find((one) => laneOf(one) === lane);
                if (!item) return;
                const afterMs = await this.#sendItem(item);
                if (afterMs === null) {
                    waitMs = RETRY_MIN_MS;
                    continue;
                }
                const sleep = new AbortController();
                this.#activeLanes.set(lane, sleep);
                const jitter = 1 + this.#runtime.random() / 2;
                await pause(this.#runtime, Math.max(afterMs, waitMs) * jitter, sleep.signal).catch(() => {
                    waitMs = RETRY_MIN_MS;
                });
                waitMs = Math.min(waitMs * 2, RETRY_MAX_MS);
            }
        } finally {
            this.#activeLanes.delete(lane);
            this.#startLanes();
        }
    }

    /** One attempt. Returns null if the next event can follow, otherwise the minimum time to wait. */
    async #sendItem(due: OutboxItem): Promise<number | null> {
        let claimed: OutboxItem | null;
        try {
            claimed = await this.#outbox.claim(due.txnId);
        } catch (error) {
            logFailure("sender", error);
            // The storage failed, which may be temporary.
            return RETRY_MIN_MS;
        }
        if (!claimed) return null;
        const item = claimed;
        try {
            if (item.attachments.length > 0) {
                await this.#upload(item);
                return null;
            }
            const content = resolvePendingIds(item.content, (txnId) => this.#outbox.eventIdOf(txnId));
            if (!content) throw new RejectedError("M_NOT_FOUND", "what it refers to was not sent");
            const { roomId, type, txnId } = item;
            const eventId = await this.#transport.send({ roomId, type, content, txnId });
            await this.#outbox.recordResult(txnId, { eventId });
            return null;
        } catch (error) {
            logFailure("send", error);
            if (error instanceof RejectedError) {
                const { errcode, reason } = error;
                await this.#outbox.recordResult(item.txnId, { refusal: { errcode, reason } });
                return null;
            }
            await this.#outbox.recordResult(item.txnId, {});
            return error instanceof RetryLaterError ? error.afterMs : 0;
        }
    }

    /** Afterwards, the event waits in the lane of its room. */
    async #upload(item: OutboxItem): Promise<void> {
        const [outbox, cancel] = [this.#outbox, new AbortController()];
        const unsubscribe = outbox.subscribe(() => {
            if (outbox.stateOf(item.txnId) !== "sending" || this.#stop.signal.aborted) cancel.abort();
        });
        try {
            const onProgress = (done: number): void => outbox.setProgress(item.txnId, done);
            const content = await this.#transport.upload(item, await outbox.files(item), onProgress, cancel.signal);
            await outbox.setUploadedContent(item, content);
        } finally {
            unsubscribe();
        }
        await outbox.recordResult(item.txnId, {});
        this.#startLanes();
    }

    async #redactWithdrawn(item: OutboxItem, eventId: string): Promise<void> {
        await this.#transport.redact(item.roomId, eventId, `${item.txnId}.back`).catch(logged("sender"));
    }
}

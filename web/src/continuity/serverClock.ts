/**
 * The server's time, for devices whose clock is wrong. It is learned from `Date` headers, which are exact to a second,
 * and only used if the difference is large, so that a correct clock never becomes less precise.
 */

import type { Runtime } from "./runtime.ts";

/** Smaller differences are ignored. */
const MIN_CORRECTION_MS = 30_000;
/** Slower responses are too imprecise. */
const RESPONSE_TIME_MAX_MS = 5_000;

export class ServerClock {
    readonly #runtime: Runtime;
    #offset = 0;

    constructor(runtime: Runtime) {
        this.#runtime = runtime;
    }

    now(): number {
        return this.#runtime.now() + this.offset();
    }

    /** The difference to the clock of the device; 0 if that is about right. */
    offset(): number {
        return Math.abs(this.#offset) < MIN_CORRECTION_MS ? 0 : this.#offset;
    }

    /** The difference however small it is, for times that the server compares with its own. */
    get measuredOffset(): number {
        return this.#offset;
    }

    /** Learns from the `Date` header of a response. */
    learn(date: string | null, tookMs: number): void {
        if (!date || tookMs > RESPONSE_TIME_MAX_MS) return;
        const server = Date.parse(date);
        if (!Number.isFinite(server)) return;
        // The header is rounded down to a second, and was written about half way.
        this.#offset = Math.round(server + 500 + tookMs / 2 - this.#runtime.now());
    }

    /** Learns from the timestamp of an event that was just sent. */
    learnFromEvent(originServerTs: number, sentAt: number): void {
        const difference = originServerTs - sentAt;
        // Only if no header was available.
        if (Math.abs(difference) >= MIN_CORRECTION_MS && this.#offset === 0) this.#offset = difference;
    }
}

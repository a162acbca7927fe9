/** Background work that must not run twice at the same time, and is repeated until it has succeeded. */
import { toFailure } from "../failures.ts";
import { logged } from "../../model/failureLog.ts";

const RETRY_MIN_MS = 2_000;
const RETRY_MAX_MS = 5 * 60_000;

export class Job {
    #last: Promise<void> = Promise.resolve();
    #next: Promise<void> | null = null;
    #timer: ReturnType<typeof setTimeout> | undefined;
    #dueAt = Infinity;
    #retryMs = RETRY_MIN_MS;

    constructor(
        /** For the console, if it fails. */
        private readonly name: string,
        private readonly stopped: AbortSignal,
        private readonly work: () => Promise<void>,
    ) {
        stopped.addEventListener("abort", () => clearTimeout(this.#timer));
    }

    /** Resolves after a run that has started after this call. Calls that wait share one run. */
    run(): Promise<void> {
        if (this.#next) return this.#next;
        const next = this.#last.then(async () => {
            this.#next = null;
            if (!this.stopped.aborted) await this.work();
            this.#retryMs = RETRY_MIN_MS;
        });
        this.#next = next;
        this.#last = next.catch((error: unknown) => this.#retry(error));
        return next;
    }

    /** Runs after this time at the latest. */
    schedule(delayMs = 0): void {
        if (this.stopped.aborted || Date.now() + delayMs >= this.#dueAt) return;
        clearTimeout(this.#timer);
        this.#dueAt = Date.now() + delayMs;
        this.#timer = setTimeout(() => {
            this.#dueAt = Infinity;
            this.run().catch(logged("job"));
        }, delayMs);
    }

    #retry(error: unknown): void {
        if (this.stopped.aborted) return;
        if (toFailure(error).kind !== "offline") console.warn(`cannot ${this.name}`, error);
        this.schedule(this.#retryMs);
        this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MAX_MS);
    }
}

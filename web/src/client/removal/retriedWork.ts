/** Work that runs whenever it has been asked for, one run at a time, and again after a failure until it succeeds. */
import { logFailure } from "../../model/failureLog.ts";

const FIRST_RETRY_MS = 1_000;
const RETRY_MAX_MS = 60_000;

export class RetriedWork {
    #running: Promise<void> | null = null;
    #isWanted = false;
    #retryMs = 0;
    #timer: ReturnType<typeof setTimeout> | undefined;

    /** `place` names it in the log of failures. */
    constructor(
        private readonly place: string,
        private readonly stopped: AbortSignal,
        private readonly work: () => Promise<void>,
    ) {
        stopped.addEventListener("abort", () => clearTimeout(this.#timer));
    }

    /** The present run, with those that follow it at once. It never rejects. Null if there is none. */
    get running(): Promise<void> | null {
        return this.#running;
    }

    /** All requests of one task share a run. */
    request(): void {
        this.#isWanted = true;
        if (!this.stopped.aborted) this.#running ??= Promise.resolve().then(() => this.#run());
    }

    async #run(): Promise<void> {
        clearTimeout(this.#timer);

        try {
            while (this.#isWanted) {
                this.#isWanted = false;
                await this.work();
            }
            this.#retryMs = 0;
        } catch (error) {
            logFailure(this.place, error);
            this.#retryMs = Math.min(this.#retryMs * 2 || FIRST_RETRY_MS, RETRY_MAX_MS);
            if (!this.stopped.aborted) this.#timer = setTimeout(() => this.request(), this.#retryMs);
        } finally {
            this.#running = null;
        }
    }
}

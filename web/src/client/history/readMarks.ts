/** Sends read marks: each one once, only the latest of its kind, and again until the server has it. */
import { logFailure } from "../../model/failureLog.ts";
import { isRefusal } from "../failures.ts";

const RETRY_MS = 5_000;

interface Mark {
    eventId: string;
    send: () => Promise<unknown>;
    /** The next mark of its kind waits this long after it. */
    pauseMs?: number;
}

export class ReadMarks {
    readonly #latest = new Map<string, Mark>();
    readonly #unsent = new Set<string>();
    readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();
    readonly #pausedUntil = new Map<string, number>();

    constructor(private readonly isRunning: () => boolean) {}

    /** `kind` names the room or thread, and the type of the mark. */
    set(kind: string, mark: Mark, delayMs = 0): void {
        if (this.#latest.get(kind)?.eventId === mark.eventId) return;
        this.#latest.set(kind, mark);

        if (this.#unsent.has(kind)) return;
        this.#unsent.add(kind);
        this.#sendAfter(kind, delayMs);
    }

    /** Sends the marks that wait. */
    flush(): void {
        for (const kind of [...this.#timers.keys()]) void this.#send(kind);
    }

    #sendAfter(kind: string, delayMs: number): void {
        const pauseMs = (this.#pausedUntil.get(kind) ?? 0) - performance.now();
        const timer = setTimeout(() => void this.#send(kind), Math.max(delayMs, pauseMs));
        this.#timers.set(kind, timer);
    }

    async #send(kind: string): Promise<void> {
        clearTimeout(this.#timers.get(kind));
        this.#timers.delete(kind);
        if (!this.isRunning()) return;

        const mark = this.#latest.get(kind)!;
        this.#pausedUntil.set(kind, performance.now() + (mark.pauseMs ?? 0));
        try {
            await mark.send();
        } catch (error) {
            logFailure("readMarks", error);
            // At different times for all who have lost the server together.
            if (!isRefusal(error)) return this.#sendAfter(kind, RETRY_MS * (1 + Math.random()));
        }

        if (this.#latest.get(kind) === mark) this.#unsent.delete(kind);
        else this.#sendAfter(kind, 0);
    }
}

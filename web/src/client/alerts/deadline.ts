/** A time limit for a request with all its repetitions. */
import { Failure } from "../failures.ts";

const CHECK_INTERVAL_MS = 200;

/** Fails as "offline" after `limitMs`. It goes by the clock, because timers stand still while a phone sleeps. */
export function withDeadline<T>(limitMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const control = new AbortController();
    const startedAt = Date.now();

    return new Promise((resolve, reject) => {
        const timer = setInterval(() => {
            if (Math.abs(Date.now() - startedAt) < limitMs) return;

            clearInterval(timer);
            control.abort(new Failure("offline"));
            reject(control.signal.reason);
        }, CHECK_INTERVAL_MS);

        work(control.signal)
            .finally(() => clearInterval(timer))
            .then(resolve, reject);
    });
}

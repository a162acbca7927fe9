// Waiting for a condition. It imports no library, so that programs without a browser can use it.
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";

/** The limit of every wait. It only catches a hang, because a busy machine makes any step slow. */
export const PATIENCE_MS = Number(process.env.E2E_PATIENCE_MS ?? 180_000);
const INTERVAL_MS = 50;

/**
 * Repeats `check` until its result is truthy, and returns that. A rejection counts as "not yet". A failed wait names the
 * last result or rejection, and has the last error of all attempts as its cause.
 * @template T
 * @param {string} what
 * @param {() => T | Promise<T>} check
 * @param {number} patienceMs
 * @returns {Promise<T>}
 */
export async function until(what, check, patienceMs = PATIENCE_MS) {
    const end = Date.now() + patienceMs;
    let lastError;

    for (;;) {
        const [attempt] = await Promise.allSettled([check()]);
        if (attempt.value) return attempt.value;
        lastError = attempt.reason ?? lastError;

        if (Date.now() > end) {
            const result = attempt.status === "fulfilled" ? `\nlast result: ${inspect(attempt.value)}` : "";
            const error = lastError ? `\nlast error: ${describe(lastError)}` : "";
            throw new Error(`waited in vain: ${what}${result}${error}`, lastError && { cause: lastError });
        }
        await sleep(INTERVAL_MS);
    }
}

/**
 * `fetch` only says "fetch failed", and has the reason as its cause.
 * @param {unknown} error
 * @returns {string}
 */
function describe(error) {
    return error.cause ? `${error}: ${describe(error.cause)}` : String(error);
}

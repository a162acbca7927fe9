/** Repeats requests that a busy server has put off. It has not processed them, so this is safe for all methods. */

import { logged } from "../model/failureLog.ts";
import type { Fetch } from "./failover.ts";
import { pause, type Runtime } from "./runtime.ts";

const TOO_MANY_REQUESTS = 429;

/** Together five to ten minutes. */
const ATTEMPTS_MAX = 20;
const BACKOFF_MIN_MS = 250;
const BACKOFF_MAX_MS = 15_000;
/** A longer wait is a quota or a lock, of which the user has to learn. */
const ASKED_WAIT_MAX_MS = 30_000;
/** Pauses are longer by up to this share, so that those who were put off together do not return together. */
const SPREAD = 0.5;

/** The outbox repeats messages itself, and lets the user take them back meanwhile. Typing is out of date by then. */
const NOT_REPEATED = /\/rooms\/[^/]+\/(send\/m\.room\.(message|encrypted)|typing)\//;

export function patientFetch(runtime: Runtime, next: Fetch): Fetch {
    /** The latest request that sets the value at an address. A repeated earlier one would overwrite it. */
    const latestWrites = new Map<string, symbol>();

    return async (input, init = {}) => {
        const [url, id] = [String(input), Symbol()];
        if (NOT_REPEATED.test(url)) return next(input, init);

        const setsValue = init.method === "PUT" || init.method === "DELETE";
        if (setsValue) latestWrites.set(url, id);

        try {
            for (let attempt = 1; ; attempt++) {
                const response = await next(input, init);
                const askedMs = await askedWaitMs(response);
                if (askedMs === null || attempt === ATTEMPTS_MAX) return response;

                const backoffMs = Math.min(BACKOFF_MIN_MS * 2 ** attempt, BACKOFF_MAX_MS);
                await pause(runtime, Math.max(askedMs, backoffMs) * (1 + SPREAD * runtime.random()), init.signal);
                if (setsValue && latestWrites.get(url) !== id) return response;
            }
        } finally {
            if (latestWrites.get(url) === id) latestWrites.delete(url);
        }
    };
}

/** Null if the response is final. */
async function askedWaitMs(response: Response): Promise<number | null> {
    if (response.status !== TOO_MANY_REQUESTS) return null;

    const body = response.clone().json() as Promise<Record<string, unknown> | null>;
    const refusal = await body.catch(logged("busyServer", null));
    // This request was begun, and would take as long again.
    if (String(refusal?.error).startsWith("the request took too long")) return null;

    const waitMs = refusal?.retry_after_ms;
    return typeof waitMs === "number" && waitMs <= ASKED_WAIT_MAX_MS ? waitMs : null;
}

/** Clock, randomness and network of the continuity layer, so that tests can replace them. */

import { fetchOptional } from "./optionalResources.ts";

export interface Runtime {
    /** The clock of the device, in milliseconds. It may jump. */
    now(): number;
    /** A monotonic clock, in milliseconds. */
    elapsed(): number;
    /** From 0 to 1. */
    random(): number;
    fetch(input: string | URL, init?: RequestInit): Promise<Response>;
    setTimeout(work: () => void, ms: number): unknown;
    clearTimeout(timer: unknown): void;
}

export function browserRuntime(): Runtime {
    return {
        now: () => Date.now(),
        elapsed: () => performance.now(),
        random: () => Math.random(),
        // Without the HTTP cache for other nodes: signing out only clears the data of this origin.
        fetch: (input, init) =>
            fetchOptional(
                input,
                new URL(input, location.href).origin === location.origin ? init : { cache: "no-store", ...init },
            ),
        setTimeout: (work, ms) => globalThis.setTimeout(work, ms),
        clearTimeout: (timer) => globalThis.clearTimeout(timer as ReturnType<typeof setTimeout>),
    };
}

/** Rejects with the signal's reason if it aborts. */
export function pause(runtime: Runtime, ms: number, signal?: AbortSignal | null): Promise<void> {
    return new Promise((resolve, reject) => {
        if (signal?.aborted) return reject(signal.reason as Error);
        const end = (): void => {
            runtime.clearTimeout(timer);
            reject(signal?.reason as Error);
        };
        const timer = runtime.setTimeout(() => {
            signal?.removeEventListener("abort", end);
            resolve();
        }, ms);
        signal?.addEventListener("abort", end, { once: true });
    });
}

export function shuffled<T>(items: readonly T[], random: () => number): T[] {
    const all = [...items];
    for (let at = all.length - 1; at > 0; at -= 1) {
        const other = Math.floor(random() * (at + 1));
        [all[at], all[other]] = [all[other] as T, all[at] as T];
    }
    return all;
}

/** Changes what a device records. It stays loaded between tracks, because the node that delivered it may have failed. */
export interface Effect {
    /** Returns the changed track, which is fed until `signal` aborts. `onFailure` reports that it ended before. */
    apply(source: MediaStreamTrack, signal: AbortSignal, onFailure: () => void): Promise<MediaStreamTrack>;
    /** Frees what was loaded. The next `apply` loads it again. */
    unload(): void;
}

/** Enough for the largest download at 200 kbit/s. */
export const LOAD_TIMEOUT_MS = 120_000;

/** Rejects if `work` takes too long. */
export function within<T>(timeoutMs: number, work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error("timed out")), timeoutMs);
        void work.then(resolve, reject).finally(() => clearTimeout(timer));
    });
}

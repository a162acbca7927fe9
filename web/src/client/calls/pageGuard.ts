/** Protects the page of a call: the screen stays awake, and the browser asks before it closes or reloads the page. */
import { logged } from "../../model/failureLog.ts";

export function guardPage(signal: AbortSignal): void {
    let lock: WakeLockSentinel | null | undefined;

    const release = (): void => void lock?.release().catch(logged("pageGuard"));
    const stayAwake = async (): Promise<void> => {
        if (document.hidden) return;

        const granted = await navigator.wakeLock?.request("screen").catch(logged("pageGuard", null));
        release();
        lock = granted;
        if (signal.aborted) release();
    };

    addEventListener("beforeunload", (event) => event.preventDefault(), { signal });
    // Browsers release the lock of a hidden page.
    document.addEventListener("visibilitychange", stayAwake, { signal });
    signal.addEventListener("abort", release);
    void stayAwake();
}

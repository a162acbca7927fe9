/** Reloads the page after an error, but not repeatedly, and only if it can be loaded. */
import { logFailure } from "../model/failureLog.ts";

const STORAGE_KEY = "alphorn.reloaded";
const RELOAD_INTERVAL_MS = 5 * 60 * 1000;
const RECOVERY_RELOAD_INTERVAL_MS = 30 * 1000;

/** What is stored survives this, so the browser need not ask. */
export let isReloading = false;

/** Returns false if the page was not reloaded: it was reloaded recently, or no server answers. */
export async function reloadOnce(withinMs = RELOAD_INTERVAL_MS): Promise<boolean> {
    try {
        if (Date.now() - Number(sessionStorage.getItem(STORAGE_KEY)) < withinMs) return false;
        // The service worker can deliver the page offline.
        if (!navigator.serviceWorker?.controller && !(await fetch("/", { method: "HEAD", cache: "no-store" })).ok)
            return false;
        sessionStorage.setItem(STORAGE_KEY, String(Date.now()));
    } catch (error) {
        logFailure("reload", error);
        // Without storage, it is unknown whether the page was reloaded recently.
        return false;
    }
    isReloading = true;
    location.reload();
    return true;
}

/** For pages that cannot continue without a reload. Waits if the last one was recent. */
export async function reloadAfterRecovery(): Promise<void> {
    while (!(await reloadOnce(RECOVERY_RELOAD_INTERVAL_MS)))
        await new Promise((resolve) => setTimeout(resolve, RECOVERY_RELOAD_INTERVAL_MS / 3));
}

/** Registers the service worker. */

const LOOK_EVERY_MS = 60 * 60 * 1000;
/** Old versions are deleted after startup. */
const TIDY_AFTER_MS = 15_000;
/** The first installation waits at most this long for the page. */
const INSTALL_AFTER_MS = 60_000;

/**
 * Installs the service worker. Without it, the client cannot be opened offline, but works otherwise. The first
 * installation copies the whole client, so it leaves the line to the page until `loaded`. `onUpdate`: a new version has
 * been stored, and is used after the next reload.
 */
export async function registerWorker(loaded: Promise<void>, onUpdate: () => void): Promise<void> {
    const workers = navigator.serviceWorker as ServiceWorkerContainer | undefined;
    if (!workers) return;
    // The script of this page. The service worker keeps its version while the page is open.
    const entry = document.querySelector<HTMLScriptElement>('script[type="module"][src]');
    const path = entry ? new URL(entry.src).pathname : "";
    workers.addEventListener("message", (event) => {
        if ((event.data as { kind?: unknown } | null)?.kind === "which") event.ports[0]?.postMessage(path);
    });
    let controlled = workers.controller !== null;
    workers.addEventListener("controllerchange", () => {
        if (controlled) onUpdate();
        controlled = true;
    });
    if (!controlled) await Promise.race([loaded, new Promise((resolve) => setTimeout(resolve, INSTALL_AFTER_MS))]);
    // Guests of a meeting need their line for the call.
    if (location.hash.startsWith("#/meet/")) await loaded;
    try {
        const registered: unknown = await workers.register("/sw.js", { updateViaCache: "none" });
        // Browsers whose settings block service workers return nothing.
        if (!(registered instanceof ServiceWorkerRegistration)) return;
        setInterval(() => void registered.update().catch(() => {}), LOOK_EVERY_MS);
        setTimeout(() => registered.active?.postMessage({ kind: "tidy" }), TIDY_AFTER_MS);
    } catch {
        // Not supported for this address, or temporarily unavailable.
    }
}

/** Makes the service worker fetch the page again, because its headers name the nodes that it may reach. */
export function refreshStoredPage(): void {
    navigator.serviceWorker?.controller?.postMessage({ kind: "refresh" });
}

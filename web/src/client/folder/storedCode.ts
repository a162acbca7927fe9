/** Finds out whether this browser can open the client without a server. */
import { logFailure } from "../../model/failureLog.ts";
import type { Schemas } from "../alerts/api.ts";
import { withDeadline } from "../alerts/deadline.ts";

const CHECK_LIMIT_MS = 120_000;

/** "pending": not stored, but another attempt can succeed. */
export type CodeState = "stored" | "pending" | Schemas["OfflineProblem"];

export async function checkStoredCode(): Promise<CodeState> {
    try {
        return await withDeadline(CHECK_LIMIT_MS, check);
    } catch (error) {
        logFailure("storedCode", error);

        // Only the message tells a bad certificate from a setting that forbids service workers.
        const { name, message } = error as Error;
        if (/certificate|\bSSL\b/i.test(message)) return "certificate";
        if (name === "QuotaExceededError") return "storage";
        return ["SecurityError", "NotSupportedError", "NotAllowedError"].includes(name) ? "browser" : "pending";
    }
}

async function check(): Promise<CodeState> {
    // This also repeats an installation that has failed.
    const registration = await navigator.serviceWorker?.register("/sw.js", { updateViaCache: "none" });
    if (!registration) return "browser";

    const worker = registration.active ?? registration.waiting ?? registration.installing;
    if (!worker || !(await becomesActive(worker))) return "pending";

    return new Promise((resolve) => {
        const { port1, port2 } = new MessageChannel();
        port1.onmessage = ({ data }) => resolve(data as CodeState);
        worker.postMessage({ kind: "check" }, [port2]);
    });
}

async function becomesActive(worker: ServiceWorker): Promise<boolean> {
    while (worker.state !== "activated" && worker.state !== "redundant")
        await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));

    return worker.state === "activated";
}

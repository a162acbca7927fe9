/** Whether the server offers calls. The answer is remembered, so that no buttons appear and disappear at each start. */
import { WritableStore } from "../../model/store.ts";
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.noCalls";

function wasAvailable(): boolean {
    try {
        return localStorage.getItem(STORAGE_KEY) === null;
    } catch (error) {
        logFailure("availability", error);
        return true;
    }
}

export const callsAvailable = new WritableStore(wasAvailable());

/** Notes the answer of the server. */
export function saveAvailability(available: boolean): void {
    callsAvailable.set(available);
    try {
        if (available) localStorage.removeItem(STORAGE_KEY);
        else localStorage.setItem(STORAGE_KEY, "true");
    } catch (error) {
        logFailure("availability", error);
        // It is valid for this page.
    }
}

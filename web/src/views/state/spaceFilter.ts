/** The selected space of the room list, stored on this device. */
import { Store } from "../../model/store.ts";
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.space";

function read(): string | null {
    try {
        return localStorage.getItem(STORAGE_KEY);
    } catch (error) {
        logFailure("spaceFilter", error);
        return null;
    }
}

class SpaceFilter extends Store<string | null> {
    choose(id: string | null): void {
        try {
            if (id) localStorage.setItem(STORAGE_KEY, id);
            else localStorage.removeItem(STORAGE_KEY);
        } catch (error) {
            logFailure("spaceFilter", error);
            // Without storage it lasts until the page is closed.
        }
        this.set(id);
    }
}

export const spaceFilter = new SpaceFilter(read());

/** Preferences of this device. */
import { Store } from "../model/store.ts";
import { logFailure } from "../model/failureLog.ts";

export interface Preferences {
    /** The key that sends; the other one starts a new line. */
    sendKey: "enter" | "ctrl-enter";
    /** Single letters are shortcuts for the focused message (R, T, E, C). */
    singleKeys: boolean;
    /** On wide screens, the details of the room are open. */
    openDetails: boolean;
    /** Add link previews in encrypted chats as well, although the server then learns the links. */
    encryptedPreviews: boolean;
}

const STORAGE_KEY = "alphorn.preferences";
const DEFAULT: Preferences = { sendKey: "enter", singleKeys: true, openDetails: true, encryptedPreviews: false };

function read(): Preferences {
    try {
        return { ...DEFAULT, ...(JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}") as Partial<Preferences>) };
    } catch (error) {
        logFailure("preferences", error);
        return DEFAULT;
    }
}

class PreferenceStore extends Store<Preferences> {
    constructor() {
        super(read());
    }

    change(part: Partial<Preferences>): void {
        this.set({ ...this.getSnapshot(), ...part });
        try {
            localStorage.setItem(STORAGE_KEY, JSON.stringify(this.getSnapshot()));
        } catch (error) {
            logFailure("preferences", error);
            // Without storage they last until the page is closed.
        }
    }
}

export const preferences = new PreferenceStore();

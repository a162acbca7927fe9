/** Preferences of this device. */
import { Store } from "../model/store.ts";
import { logFailure } from "../model/failureLog.ts";

export interface Preferences {
    /**
     * The key that sends. With "enter", that of a touch keyboard starts a new line. This default is stored together with
     * any other preference, so the choice of a touch keyboard's key has a value of its own.
     */
    sendKey: "enter" | "any-enter" | "ctrl-enter";
    /** Single letters are shortcuts for the focused message (R, T, E, C). */
    singleKeys: boolean;
    /** On wide screens, the details of the room are open. */
    openDetails: boolean;
    /** Add link previews in encrypted chats as well, although the server then learns the links. */
    encryptedPreviews: boolean;
}

const STORAGE_KEY = "alphorn.preferences";
const DEFAULT: Preferences = { sendKey: "enter", singleKeys: true, openDetails: true, encryptedPreviews: false };

export function sendsWithEnter({ sendKey }: Pick<Preferences, "sendKey">, isTouchKeyboard: boolean): boolean {
    return sendKey === "any-enter" || (sendKey === "enter" && !isTouchKeyboard);
}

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

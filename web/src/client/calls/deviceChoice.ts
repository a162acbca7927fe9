/** The devices and effects that the user has chosen for calls. */
import { NO_CHOICE, parseDeviceChoice, type DeviceChoice } from "../../model/callDevices.ts";
import { WritableStore } from "../../model/store.ts";
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.calls";

function readChoice(): DeviceChoice {
    try {
        return parseDeviceChoice(localStorage.getItem(STORAGE_KEY));
    } catch (error) {
        logFailure("deviceChoice", error);
        return NO_CHOICE;
    }
}

export const deviceChoice = new WritableStore<DeviceChoice>(readChoice());

export function saveDeviceChoice(change: Partial<DeviceChoice>): void {
    const choice = { ...deviceChoice.getSnapshot(), ...change };
    deviceChoice.set(choice);
    try {
        localStorage.setItem(STORAGE_KEY, JSON.stringify(choice));
    } catch (error) {
        logFailure("deviceChoice", error);
        // It is valid for this page.
    }
}

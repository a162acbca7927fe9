/** Notification preferences of this device. */
import { NOTIFICATION_DEFAULTS, type NotificationPreferences } from "../../model/notifications.ts";
import { Store } from "../../model/store.ts";
import { logFailure } from "../../model/failureLog.ts";

const STORAGE_KEY = "alphorn.telling";

function read(): NotificationPreferences {
    try {
        return {
            ...NOTIFICATION_DEFAULTS,
            ...(JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}") as Partial<NotificationPreferences>),
        };
    } catch (error) {
        logFailure("preferences", error);
        return NOTIFICATION_DEFAULTS;
    }
}

class NotificationPreferencesStore extends Store<NotificationPreferences> {
    constructor() {
        super(read());
    }

    change(part: Partial<NotificationPreferences>): void {
        this.set({ ...this.getSnapshot(), ...part });
        try {
            localStorage.setItem(STORAGE_KEY, JSON.stringify(this.getSnapshot()));
        } catch (error) {
            logFailure("preferences", error);
            // Without storage they last until the page is closed.
        }
    }
}

export const notificationPreferences = new NotificationPreferencesStore();

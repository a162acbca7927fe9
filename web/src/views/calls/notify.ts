/** Notifications of the system about calls and meetings. */
import { permission } from "../notifications/permission.ts";
import { notificationPreferences } from "../notifications/preferences.ts";

/** Shows a notification if the user does not look at the page. */
export function notifyInBackground(title: string, tag: string): Notification | null {
    const { banners } = notificationPreferences.getSnapshot();
    if (!banners || permission.getSnapshot() !== "granted" || document.hasFocus()) return null;
    try {
        const shown = new Notification(title, { tag, requireInteraction: true, icon: "/icon.svg" });
        shown.onclick = () => window.focus();
        return shown;
    } catch {
        // On phones, only the service worker may show notifications.
        return null;
    }
}

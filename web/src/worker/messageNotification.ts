/** The notification of a room while the client is closed. It follows edits, deletions and the room's lifetime. */
import {
    describePush,
    hasExpired,
    isOutdated,
    isSilentPush,
    type NotificationData,
    notificationData,
    type Push,
    type PushSettings,
} from "../model/push.ts";

declare const self: ServiceWorkerGlobalScope;

/** Pushes are handled at the same time, and each has to see what the others have shown. */
const LOCK = "alphorn-notifications";

export const dataOf = (shown: Notification): NotificationData => shown.data ?? {};

/** Shows a push in place of its room's notification. `content` is undefined if it cannot be decrypted. */
export async function showMessage(
    push: Push,
    content: Record<string, unknown> | undefined,
    settings: PushSettings,
    icon: string,
): Promise<void> {
    await self.navigator.locks.request(LOCK, async () => {
        const now = Date.now();
        const tag = push.room_id;
        const all = tag ? await self.registration.getNotifications({ tag }) : [];
        const shown = all.find((one) => !hasExpired(dataOf(one), now));

        // Browsers require a notification for each push, so one that stays is shown again.
        const kept = shown && isOutdated(push, dataOf(shown)) ? shown : undefined;
        const { title, body } = kept ?? describePush(push, content, settings, now);
        const data = kept ? dataOf(kept) : notificationData(push, now);

        const isPriority = push["io.alphorn.priority"] !== undefined;
        const isNews = isPriority || (!kept && push["io.alphorn.replaces"] === undefined);
        const wasPriority = shown?.requireInteraction === true && dataOf(shown).eventId === data.eventId;
        await self.registration.showNotification(title, {
            ...(tag ? { tag, renotify: isNews } : {}),
            body,
            icon,
            silent: !isNews || isSilentPush(push, settings),
            requireInteraction: !data.isDeleted && (isPriority || wasPriority),
            data,
        });
    });
}

/** Closes the notifications whose messages have expired. No timer of a service worker lasts until then. */
export async function closeExpired(): Promise<void> {
    // Safari has notifications only in an installed app.
    if (!self.registration.getNotifications) return;

    await self.navigator.locks.request(LOCK, async () => {
        for (const shown of await self.registration.getNotifications()) {
            if (hasExpired(dataOf(shown), Date.now())) shown.close();
        }
    });
}

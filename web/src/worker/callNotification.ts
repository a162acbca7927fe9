/** The notification of a call while the client is closed. */
import { describeCallPush, type Push, type PushSettings } from "../model/push.ts";

declare const self: ServiceWorkerGlobalScope;

/** Vibration and pause, in milliseconds. */
const RING_PATTERN = [800, 400, 800, 400, 800, 400, 800];

/** Shows the state of a call, in place of the previous one. */
export async function showCall(push: Push, settings: PushSettings, icon: string): Promise<void> {
    const { title, body, rings } = describeCallPush(push, settings, Date.now());
    const sounds = rings && settings.sounds;

    await self.registration.showNotification(title, {
        ...(sounds ? { renotify: true, vibrate: RING_PATTERN } : {}),
        tag: callTag(push),
        body,
        icon,
        silent: !sounds,
        requireInteraction: rings,
        data: { roomId: push.room_id },
    });
}

export async function closeCall(push: Push): Promise<void> {
    for (const shown of await self.registration.getNotifications({ tag: callTag(push) })) shown.close();
}

/** The page uses the same tag. */
const callTag = (push: Push): string => `call ${push.room_id}`;

/** The system's notifications of messages: one for each room, shown by this page or by the service worker. */
import type { AlphornClient } from "../../client/client.ts";
import { t } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import { cleanName } from "../../model/names.ts";
import type { IncomingMessage } from "../../model/notifications.ts";
import type { NotificationData } from "../../model/push.ts";
import { debounceOnce } from "../../model/store.ts";
import { PREVIEW_LABELS } from "../rooms/previewLabels.ts";
import { router } from "../router.ts";
import { permission } from "./permission.ts";
import { notificationPreferences } from "./preferences.ts";

const FOLLOW_DELAY_MS = 250;

/** The latest notification of each room that this page has shown itself. */
const ofThisPage = new Map<string, Notification>();
/** What each of those is about. */
const ownData = new WeakMap<Notification, NotificationData>();

const dataOf = (shown: Notification): NotificationData => ownData.get(shown) ?? shown.data ?? {};

export function openMessage({ roomId, threadId }: IncomingMessage): void {
    window.focus();
    router.go({ page: "chats", room: roomId, ...(threadId ? { panel: "thread", thread: threadId } : {}) });
}

export function textOf({ preview, editedAt }: Pick<IncomingMessage, "preview" | "editedAt">): string {
    if (!preview) return "";

    const text = preview.kind === "text" ? cleanName(preview.text, "…") : t(PREVIEW_LABELS[preview.kind]);
    if (editedAt === undefined) return text;

    return preview.kind === "locked" ? t("notifications.corrected") : t("notifications.correction", { text });
}

function bodyOf(one: IncomingMessage): string {
    if (notificationPreferences.getSnapshot().text) return textOf(one);

    return t(one.editedAt === undefined ? "notifications.newMessage" : "notifications.corrected");
}

export function showBanner(one: IncomingMessage, silent: boolean): void {
    const { roomId, eventId, at, editedAt, expiresAt } = one;
    const from = one.direct ? one.sender.name : t("notifications.from", { name: one.sender.name, room: one.roomName });
    const title = one.priority ? t("notifications.priority", { from }) : from;
    // A new notification replaces the previous one of the same room. It sounds if the page cannot.
    const options = {
        body: bodyOf(one),
        tag: one.roomId,
        silent,
        renotify: !silent,
        icon: "/icon.svg",
        requireInteraction: one.priority,
        data: { roomId, eventId, at, editedAt, expiresAt } satisfies NotificationData,
    };
    const showByWorker = (): void =>
        void navigator.serviceWorker?.ready.then((worker) => worker.showNotification(title, options));

    // The service worker receives a push for the same message, and only recognises its own notifications.
    if (notificationPreferences.getSnapshot().whenClosed) return showByWorker();

    try {
        const shown = new Notification(title, options);
        ofThisPage.set(one.roomId, shown);
        ownData.set(shown, options.data);
        shown.onclose = () => ofThisPage.get(one.roomId) === shown && ofThisPage.delete(one.roomId);
        shown.onclick = () => {
            close(shown);
            openMessage(one);
        };
    } catch {
        // On phones, only the service worker may show notifications.
        showByWorker();
    }
}

export async function closeBannersOf(rooms: ReadonlySet<string>): Promise<void> {
    for (const shown of await standingIn(rooms)) close(shown);
}

/**
 * Keeps the notifications true while the page is open, also those that the service worker has shown before. Returns a
 * function that ends this.
 */
export function followBanners(client: AlphornClient): () => void {
    const changed = new Set(client.histories.all.map(({ room }) => room.roomId));

    const follow = async (shown: Notification): Promise<void> => {
        const { eventId, editedAt, isDeleted } = dataOf(shown);
        if (typeof eventId !== "string" || isDeleted) return;

        const one = await client.incomingMessages.describe(shown.tag, eventId);
        const isOutdated = !one || one.editedAt !== editedAt || (editedAt !== undefined && shown.body !== bodyOf(one));
        // A later message may have taken its place meanwhile.
        const standing = isOutdated ? await standingIn(new Set([shown.tag])) : [];
        if (!standing.some((other) => dataOf(other).eventId === eventId)) return;

        if (one) showBanner(one, true);
        else close(shown);
    };
    const followSoon = debounceOnce(() => {
        const rooms = new Set(changed);
        changed.clear();
        if (permission.getSnapshot() !== "granted" || client.stopped.aborted) return;

        standingIn(rooms)
            .then((all) => Promise.all(all.map(follow)))
            .catch(logged("banners"));
    }, FOLLOW_DELAY_MS);

    followSoon();
    return client.histories.onChange((roomId, change) => {
        if (change === "events") changed.add(roomId);
        if (changed.size > 0) followSoon();
    });
}

function close(shown: Notification): void {
    shown.close();
    if (ofThisPage.get(shown.tag) === shown) ofThisPage.delete(shown.tag);
}

async function standingIn(rooms: ReadonlySet<string>): Promise<Notification[]> {
    const worker = await navigator.serviceWorker?.getRegistration();
    const all = [...ofThisPage.values(), ...((await worker?.getNotifications?.()) ?? [])];

    return all.filter(({ tag }) => rooms.has(tag));
}

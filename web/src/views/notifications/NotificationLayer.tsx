/** Notifies about new messages while the client is open: notification, sound, and badge. */
import { useEffect, useRef } from "react";
import { watchForRestores } from "../../client/messages/restoreCheck.ts";
import { serverNow } from "../../client/serverTime.ts";
import { isQuiet, decideNotification, type IncomingMessage } from "../../model/notifications.ts";
import { unreadConversations } from "../../model/roomSummary.ts";
import type { Route } from "../../model/route.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import { cleanName } from "../../model/names.ts";
import { useClient } from "../ClientContext.ts";
import { PREVIEW_LABELS } from "../rooms/previewLabels.ts";
import { router } from "../router.ts";
import { alertBadge } from "../state/alertBadge.ts";
import { setBadge } from "./badge.ts";
import { permission } from "./permission.ts";
import { playSound } from "./sounds.ts";
import { canSound } from "./speaker.ts";
import { notificationPreferences } from "./preferences.ts";
import { usePush } from "./usePush.ts";

const NOTICES_WITH_CARD = ["alert", "update", "help", "closure"];

/** The latest notification of each room that this page has shown itself. */
const ofThisPage = new Map<string, Notification>();

export default function NotificationLayer() {
    useIncomingMessages();
    useBadge();
    useClosingOfRead();
    useNotificationClicks();
    usePush();
    useRestoreCheck();
    return null;
}

function useRestoreCheck(): void {
    const { sdk, outbox } = useClient();
    useEffect(
        () =>
            watchForRestores(sdk, outbox, (room) => {
                const action = { label: t("notifications.showLost"), run: () => router.go({ page: "chats", room }) };
                toasts.show({ title: t("notifications.messagesLost"), action });
            }),
        [sdk, outbox],
    );
}

function useIncomingMessages(): void {
    const client = useClient();
    useEffect(
        () =>
            client.incomingMessages.listen((one) => {
                const route = router.getSnapshot();
                const focused = document.visibilityState === "visible" && document.hasFocus();
                const isOnBoard = route.page === "alerts" && route.section === "board" && route.item === one.alert?.id;
                // The board shows the alert and its answers, and must not be covered.
                if (focused && isOnBoard && one.alert?.notice === "alert") return;
                const device = notificationPreferences.getSnapshot();
                const decision = decideNotification(one, {
                    quiet: isQuiet(client.notificationSettings.getSnapshot().quiet, new Date(serverNow())),
                    focused,
                    seen: focused && isOnScreen(route, one),
                    preferences: device,
                });
                if (decision.tone) playSound(decision.tone);
                if (decision.banner && permission.getSnapshot() === "granted")
                    show(one, device.text, !decision.tone || canSound());
                if (decision.inApp && one.alert) {
                    const { headline, detail, notice = "" } = one.alert;
                    const hasCard = NOTICES_WITH_CARD.includes(notice);
                    const run = () => (hasCard ? router.go({ page: "alerts", section: "inbox" }) : open(one));
                    // On all other pages, the alert or its news appears as a card.
                    if (!hasCard || route.page === "alerts")
                        toasts.show({
                            title: headline,
                            text: notice === "alert" ? undefined : detail,
                            action: { label: t("notifications.open"), run },
                        });
                } else if (decision.inApp) {
                    toasts.show({
                        title: t("notifications.priorityFrom", { name: one.sender.name, room: one.roomName }),
                        text: textOf(one),
                        action: { label: t("notifications.open"), run: () => open(one) },
                    });
                }
            }),
        [client],
    );
}

/** Handles clicks on notifications of the service worker. */
function useNotificationClicks(): void {
    useEffect(() => {
        const pressed = ({ data }: MessageEvent): void => {
            const message = data as { kind?: unknown; roomId?: unknown } | null;
            if (message?.kind === "open-room" && typeof message.roomId === "string")
                router.go({ page: "chats", room: message.roomId });
        };
        navigator.serviceWorker?.addEventListener("message", pressed);
        return () => navigator.serviceWorker?.removeEventListener("message", pressed);
    }, []);
}

/** A reply is only seen in its thread. */
function isOnScreen(route: Route, { roomId, threadId }: IncomingMessage): boolean {
    return route.page === "chats" && route.room === roomId && (!threadId || route.thread === threadId);
}

function open({ roomId, threadId }: IncomingMessage): void {
    window.focus();
    router.go({ page: "chats", room: roomId, ...(threadId ? { panel: "thread", thread: threadId } : {}) });
}

function textOf({ preview }: IncomingMessage): string {
    if (!preview) return "";
    return preview.kind === "text" ? cleanName(preview.text, "…") : t(PREVIEW_LABELS[preview.kind]);
}

function show(one: IncomingMessage, withText: boolean, silent: boolean): void {
    const from = one.direct ? one.sender.name : t("notifications.from", { name: one.sender.name, room: one.roomName });
    const title = one.priority ? t("notifications.priority", { from }) : from;
    const body = withText ? textOf(one) : t("notifications.newMessage");
    // A new notification replaces the previous one of the same room. It sounds if the page cannot.
    const options = {
        body,
        tag: one.roomId,
        silent,
        renotify: !silent,
        icon: "/icon.svg",
        requireInteraction: one.priority,
    };
    const showByWorker = (): void =>
        void navigator.serviceWorker?.ready.then((worker) =>
            worker.showNotification(title, { ...options, data: { roomId: one.roomId, eventId: one.eventId } }),
        );
    // The service worker receives a push for the same message, and only recognises its own notifications.
    if (notificationPreferences.getSnapshot().whenClosed) {
        showByWorker();
        return;
    }
    try {
        const shown = new Notification(title, options);
        ofThisPage.set(one.roomId, shown);
        shown.onclick = () => {
            shown.close();
            open(one);
        };
    } catch {
        // On phones, only the service worker may show notifications.
        showByWorker();
    }
}

function useBadge(): void {
    const client = useClient();
    const rooms = useStore(client.rooms);
    const alerts = useStore(alertBadge);
    const count = unreadConversations(rooms) + alerts;
    const urgent = rooms.some((room) => room.priority && (alerts > 0 || !room.isAlerts));
    useEffect(() => void setBadge(count, urgent), [count, urgent]);
    useEffect(() => () => void setBadge(0, false), []);
}

/** Closes the notifications of a room when it has been read, here or on another device. */
function useClosingOfRead(): void {
    const rooms = useStore(useClient().rooms);
    const before = useRef<readonly string[]>([]);

    useEffect(() => {
        const unread = new Set(rooms.filter((room) => room.unread > 0).map((room) => room.id));
        for (const tag of before.current.filter((id) => !unread.has(id))) {
            ofThisPage.get(tag)?.close();
            ofThisPage.delete(tag);
            closeOfWorker(tag).catch(logged("notifications"));
        }
        before.current = [...unread];
    }, [rooms]);
}

async function closeOfWorker(tag: string): Promise<void> {
    const worker = await navigator.serviceWorker?.getRegistration();

    for (const shown of (await worker?.getNotifications?.({ tag })) ?? []) shown.close();
}

/** Notifies about new messages while the client is open: notification, sound, and badge. */
import { useEffect, useRef } from "react";
import { watchForRestores } from "../../client/messages/restoreCheck.ts";
import { serverNow } from "../../client/serverTime.ts";
import { isQuiet, decideNotification, type IncomingMessage } from "../../model/notifications.ts";
import { hasNews, unreadConversations } from "../../model/roomSummary.ts";
import type { Route } from "../../model/route.ts";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import { logged } from "../../model/failureLog.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { alertBadge } from "../state/alertBadge.ts";
import { setBadge } from "./badge.ts";
import { closeBannersOf, followBanners, openMessage, showBanner } from "./banners.ts";
import { MessageLine } from "./MessageLine.tsx";
import { permission } from "./permission.ts";
import { playSound } from "./sounds.ts";
import { canSound } from "./speaker.ts";
import { notificationPreferences } from "./preferences.ts";
import { usePush } from "./usePush.ts";

const NOTICES_WITH_CARD = ["alert", "update", "help", "closure"];

export default function NotificationLayer() {
    const client = useClient();
    useEffect(() => followBanners(client), [client]);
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
                    showBanner(one, !decision.tone || canSound());
                if (decision.inApp && one.alert) {
                    const { headline, detail, notice = "" } = one.alert;
                    const hasCard = NOTICES_WITH_CARD.includes(notice);
                    const run = () => (hasCard ? router.go({ page: "alerts", section: "inbox" }) : openMessage(one));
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
                        text: <MessageLine roomId={one.roomId} eventId={one.eventId} />,
                        action: { label: t("notifications.open"), run: () => openMessage(one) },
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
        const unread = new Set(rooms.filter(hasNews).map((room) => room.id));
        const read = new Set(before.current.filter((id) => !unread.has(id)));
        if (read.size > 0) closeBannersOf(read).catch(logged("notifications"));
        before.current = [...unread];
    }, [rooms]);
}

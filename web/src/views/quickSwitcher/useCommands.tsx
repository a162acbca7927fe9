/** The commands of the quick switcher. */
import {
    Bell,
    BellOff,
    CircleHelp,
    Compass,
    Keyboard,
    Moon,
    PanelRight,
    Search,
    Settings,
    SquarePen,
    Sun,
    type LucideIcon,
} from "lucide-react";
import { notificationLevel, setNotificationLevel, unmute } from "../../client/notifications/notificationLevel.ts";
import { appearance } from "../../design/appearance.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { shortcutsOpen, newConversationOpen } from "./quickSwitcherStore.ts";
import { showError } from "../showError.ts";

export interface Command {
    id: string;
    label: string;
    icon: LucideIcon;
    run: () => void;
}

export function useCommands(): Command[] {
    const t = useTranslation();
    const client = useClient();
    const route = useStore(router);
    const rooms = useStore(client.rooms);
    useStore(appearance);
    const dark = document.documentElement.dataset.theme === "dark";
    const roomId = route.page === "chats" ? route.room : undefined;
    const room = rooms.find((one) => one.id === roomId && !one.fromCache);
    const here: Command[] = room
        ? [
              {
                  id: "search-room",
                  label: t("jump.searchRoom"),
                  icon: Search,
                  run: () => router.go({ page: "chats", room: room.id, panel: "search" }),
              },
              {
                  id: "details",
                  label: t("jump.details"),
                  icon: PanelRight,
                  run: () => router.go({ page: "chats", room: room.id, panel: "details" }),
              },
              {
                  id: "mute",
                  label: t(room.muted ? "jump.unmute" : "jump.mute"),
                  icon: room.muted ? Bell : BellOff,
                  run: () => {
                      const change =
                          notificationLevel(client.sdk, room.id) === "none"
                              ? unmute(client.sdk, room.id)
                              : setNotificationLevel(client.sdk, room.id, room.muted ? "usual" : "none");
                      change.catch(showError);
                  },
              },
          ]
        : [];
    return [
        ...here,
        {
            id: "new",
            label: t("jump.newConversation"),
            icon: SquarePen,
            run: () => {
                router.go({ page: "chats" });
                newConversationOpen.set(true);
            },
        },
        {
            id: "search",
            label: t("jump.searchAll"),
            icon: Search,
            run: () => router.go({ page: "chats", view: "search" }),
        },
        {
            id: "explore",
            label: t("jump.explore"),
            icon: Compass,
            run: () => router.go({ page: "chats", view: "explore" }),
        },
        {
            id: "theme",
            label: t(dark ? "jump.light" : "jump.dark"),
            icon: dark ? Sun : Moon,
            run: () => appearance.change({ theme: dark ? "light" : "dark" }),
        },
        { id: "settings", label: t("jump.settings"), icon: Settings, run: () => router.go({ page: "settings" }) },
        { id: "help", label: t("jump.help"), icon: CircleHelp, run: () => router.go({ page: "help" }) },
        { id: "keys", label: t("jump.keys"), icon: Keyboard, run: () => shortcutsOpen.set(true) },
    ];
}

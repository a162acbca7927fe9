/** Keyboard shortcuts that work on all pages. */
import { useEffect } from "react";
import { isUnread } from "../../model/roomSummary.ts";
import type { Route } from "../../model/route.ts";
import { useClient } from "../ClientContext.ts";
import { redirectTyping } from "../state/composerFocus.ts";
import { quickSwitcherOpen, shortcutsOpen } from "../quickSwitcher/quickSwitcherStore.ts";
import { togglePanel } from "../state/panelState.ts";
import { router } from "../router.ts";
import type { AlphornClient } from "../../client/client.ts";

const PAGES = ["chats", "alerts", "approvals", "calls", "people", "admin"] as const;

export function isTextField(target: EventTarget | null): boolean {
    return (
        target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName))
    );
}

function nextRoom(client: AlphornClient, route: Route, step: 1 | -1, unreadOnly: boolean): void {
    const rooms = client.rooms.getSnapshot().filter((room) => !room.isSpace && !room.isAlerts);
    const at = rooms.findIndex((room) => route.page === "chats" && room.id === route.room);
    for (let index = at + step; index >= 0 && index < rooms.length; index += step) {
        const room = rooms[index]!;
        if (!unreadOnly || isUnread(room)) return router.go({ page: "chats", room: room.id });
    }
}

/** F6 moves between banner, navigation, list, room, message field and panel. */
function nextRegion(back: boolean): void {
    const regions = [...document.querySelectorAll<HTMLElement>("[data-region]")].filter(
        (one) => one.offsetParent !== null || one.getClientRects().length > 0,
    );
    // The message field is within the room: the innermost region is the current one.
    const at = regions.findLastIndex((one) => one.contains(document.activeElement));
    const next = regions[(at + (back ? -1 : 1) + regions.length) % regions.length];
    const target = next?.querySelector<HTMLElement>('[data-first], [aria-current="page"], a, button, textarea, input');
    (target ?? next)?.focus();
}

export function useKeyboardShortcuts(route: Route): void {
    const client = useClient();
    useEffect(() => {
        const press = (event: KeyboardEvent): void => {
            const ctrl = event.ctrlKey || event.metaKey;
            const handled = (): void => event.preventDefault();
            if (event.key === "F6") {
                handled();
                nextRegion(event.shiftKey);
            } else if (event.altKey && !ctrl && (event.key === "ArrowUp" || event.key === "ArrowDown")) {
                handled();
                nextRoom(client, route, event.key === "ArrowDown" ? 1 : -1, event.shiftKey);
            } else if (event.altKey && !ctrl && /^[1-6]$/.test(event.key)) {
                handled();
                const page = PAGES[Number(event.key) - 1];
                if (page) router.go({ page });
            } else if (ctrl && event.key.toLowerCase() === "k") {
                handled();
                quickSwitcherOpen.set(true);
            } else if (
                ctrl &&
                event.key.toLowerCase() === "f" &&
                (event.shiftKey || (route.page === "chats" && route.room))
            ) {
                handled();
                if (event.shiftKey || route.page !== "chats") router.go({ page: "chats", view: "search" });
                else router.go({ page: "chats", room: route.room, panel: "search" });
            } else if (ctrl && event.key === "." && route.page === "chats" && route.room) {
                handled();
                if (route.panel && route.panel !== "details") router.go({ page: "chats", room: route.room });
                else togglePanel("details");
            } else if ((ctrl && event.key === "/") || (event.key === "?" && !isTextField(event.target))) {
                handled();
                shortcutsOpen.set(true);
            } else if (event.key === "Escape" && route.page === "chats" && route.panel && !event.defaultPrevented) {
                router.go({ page: "chats", room: route.room });
            } else if (!document.querySelector(".call")) redirectTyping(event);
        };
        addEventListener("keydown", press);
        return () => removeEventListener("keydown", press);
    }, [client, route]);
}

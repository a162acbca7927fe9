/** Which panels are open next to a room. On wide screens, the details are always there, unless the user closes them. */
import type { Route } from "../../model/route.ts";
import { useMedia, WIDE } from "../../design/useMedia.ts";
import { useStore } from "../../design/useStore.ts";
import { preferences } from "../preferences.ts";
import { router } from "../router.ts";

export type Panel = NonNullable<Extract<Route, { page: "chats" }>["panel"]>;

export interface OpenPanels {
    /** A thread, the search, or the pinned messages. */
    panel: Exclude<Panel, "details"> | undefined;
    details: boolean;
}

export function useOpenPanels(route: Route): OpenPanels {
    const wide = useMedia(WIDE);
    const { openDetails } = useStore(preferences);
    if (route.page !== "chats" || !route.room) return { panel: undefined, details: false };
    return {
        panel: route.panel === "details" ? undefined : route.panel,
        details: route.panel === "details" || (wide && openDetails),
    };
}

/** Opens a panel, or closes it if it is open. */
export function togglePanel(panel: Exclude<Panel, "thread">): void {
    const route = router.getSnapshot();
    if (route.page !== "chats" || !route.room) return;
    const wide = matchMedia(WIDE).matches;
    if (panel === "details" && wide) {
        const open = route.panel === "details" || preferences.getSnapshot().openDetails;
        preferences.change({ openDetails: !open });
        if (route.panel === "details") router.go({ page: "chats", room: route.room });
    } else router.go({ page: "chats", room: route.room, panel: route.panel === panel ? undefined : panel });
}

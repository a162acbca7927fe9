/** The title of the tab: unread conversations and the current page. */
import { useEffect } from "react";
import { unreadConversations } from "../../model/roomSummary.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { router } from "../router.ts";
import { alertBadge } from "../state/alertBadge.ts";

/** Renders nothing, so that new messages do not render the shell again. */
export function Title() {
    const client = useClient();
    const rooms = useStore(client.rooms);
    const route = useStore(router);
    // The browser's history keeps titles and addresses after the sign-out.
    const { shared } = client.session;
    const room = !shared && route.page === "chats" && route.room ? client.rooms.find(route.room)?.name : undefined;
    useEffect(() => {
        if (shared) router.concealAddress();
    }, [shared]);

    const unread = unreadConversations(rooms) + useStore(alertBadge);
    useEffect(() => {
        document.title = [unread > 0 ? `(${unread})` : "", room ?? "", room ? "·" : "", "Alphorn"]
            .filter(Boolean)
            .join(" ");
    }, [unread, room]);
    return null;
}

/** Leads to a message, wherever it is: in this timeline, in a thread, or in the room of a thread. */
import type { MessagePlace, Timeline } from "../../client/timeline/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import type { Route } from "../../model/route.ts";
import { router } from "../router.ts";
import { showError } from "../showError.ts";

export function routeTo(room: string, { eventId: event, root }: MessagePlace): Route {
    return root ? { page: "chats", room, panel: "thread", thread: root, event } : { page: "chats", room, event };
}

/** `how`: with "replace", the address that has named the message gives way to that of its thread. */
export async function showMessage(timeline: Timeline, eventId: string, how?: "replace"): Promise<void> {
    try {
        const place = await timeline.jumpTo(eventId);

        if (!place) toasts.show({ title: t("timeline.notFound") });
        else if (place.root !== timeline.threadId && timeline.isShown) router.go(routeTo(timeline.roomId, place), how);
    } catch (error) {
        showError(error);
    }
}

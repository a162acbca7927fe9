/** The menu with attachments and priorities. */
import { ChartBarBig, Clock, MapPin, OctagonAlert, Paperclip, Signature, TriangleAlert } from "lucide-react";
import type { AlphornClient } from "../../client/client.ts";
import type { Timeline } from "../../client/timeline/timeline.ts";
import { toasts } from "../../design/Toasts.tsx";
import { t } from "../../i18n/i18n.ts";
import type { Urgency } from "../../model/compose.ts";
import { router } from "../router.ts";
import { type Action, overlay, anchorAt } from "../timeline/overlays.ts";
import { isForAnnouncements } from "../../client/messages/sendRights.ts";

/** Priority messages require the permission to notify everybody. */
function urgencyActions(client: AlphornClient, { roomId, threadId }: Timeline): Action[] {
    const mark = (urgency: Urgency): void => {
        if (client.messages.mayMentionRoom(roomId)) client.drafts.of(roomId, threadId).urgency.set(urgency);
        else toasts.show({ title: t("composer.priorityForbidden") });
    };
    return [
        {
            id: "urgent",
            label: "composer.urgent",
            icon: <TriangleAlert className="i" aria-hidden="true" />,
            run: () => mark("urgent"),
        },
        {
            id: "critical",
            label: "composer.critical",
            icon: <OctagonAlert className="i" aria-hidden="true" />,
            run: () => mark("critical"),
        },
    ];
}

export function openAttachMenu(
    anchor: Element,
    client: AlphornClient,
    timeline: Timeline,
    files: () => void,
    sendLater: () => void,
): void {
    const { roomId, threadId } = timeline;
    const room = client.sdk.getRoom(roomId);
    const startPoll = (): void => {
        if (room?.hasEncryptionStateEvent() && isForAnnouncements(room)) toasts.show({ title: t("composer.noVotes") });
        else overlay.set({ kind: "poll", roomId, threadId });
    };

    overlay.set({
        kind: "menu",
        anchor: anchorAt(anchor),
        align: "start",
        actions: [
            {
                id: "file",
                label: "composer.attachFile",
                icon: <Paperclip className="i" aria-hidden="true" />,
                run: files,
            },
            {
                id: "poll",
                label: "composer.poll",
                icon: <ChartBarBig className="i" aria-hidden="true" />,
                run: startPoll,
            },
            {
                id: "location",
                label: "composer.location",
                icon: <MapPin className="i" aria-hidden="true" />,
                run: () => overlay.set({ kind: "location", roomId, threadId }),
            },
            {
                id: "approval",
                label: "composer.approval",
                icon: <Signature className="i" aria-hidden="true" />,
                run: () => router.go({ page: "approvals", section: "new", item: roomId }),
            },
            ...urgencyActions(client, timeline),
            {
                id: "later",
                label: "composer.later",
                icon: <Clock className="i" aria-hidden="true" />,
                run: sendLater,
            },
        ],
    });
}

/** Less frequent actions on a room. */
import { ArrowDown, Download, Flag, LogOut, MailOpen, Settings, Star } from "lucide-react";
import type { ReactElement } from "react";
import type { RoomDetails } from "../../model/roomDetails.ts";
import { Menu } from "../../design/Menu.tsx";
import { useStore } from "../../design/useStore.ts";
import { RoomTags } from "../../client/rooms/roomTags.ts";
import { useClient } from "../ClientContext.ts";
import { openReport } from "../people/personStore.ts";
import { openRoomSettings } from "../state/roomSettingsStore.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

export function MoreMenu({
    room,
    onLeave,
    trigger,
}: {
    room: RoomDetails;
    onLeave: () => void;
    trigger: ReactElement<Record<string, unknown>>;
}) {
    const t = useTranslation();
    const client = useClient();
    const summary = useStore(client.rooms).find((one) => one.id === room.id);
    const marks = new RoomTags(client.sdk);
    const hasUnread = !!summary && (summary.markedUnread || summary.unread + summary.mentions > 0);
    const act = (promise: Promise<void>): void => void promise.catch(showError);
    return (
        <Menu
            trigger={trigger}
            items={[
                {
                    label: t("details.settings"),
                    icon: <Settings className="i" aria-hidden="true" />,
                    onSelect: () => openRoomSettings.set({ roomId: room.id, what: "settings" }),
                },
                {
                    label: t("details.export"),
                    icon: <Download className="i" aria-hidden="true" />,
                    onSelect: () => openRoomSettings.set({ roomId: room.id, what: "export" }),
                },
                "line",
                {
                    label: t("details.favourite"),
                    checked: summary?.favourite === true,
                    icon: <Star className="i" aria-hidden="true" />,
                    onSelect: () => act(marks.setFavourite(room.id, !summary?.favourite)),
                },
                {
                    label: t("details.low"),
                    checked: summary?.lowPriority === true,
                    icon: <ArrowDown className="i" aria-hidden="true" />,
                    onSelect: () => act(marks.setLowPriority(room.id, !summary?.lowPriority)),
                },
                {
                    label: t(hasUnread ? "details.read" : "details.unread"),
                    icon: <MailOpen className="i" aria-hidden="true" />,
                    onSelect: () =>
                        act(hasUnread ? client.reading.markRoomRead(room.id) : marks.setMarkedUnread(room.id, true)),
                },
                "line",
                {
                    label: t("details.report"),
                    icon: <Flag className="i" aria-hidden="true" />,
                    onSelect: () => openReport({ kind: "room", roomId: room.id, name: room.name }),
                },
                { label: t("details.leave"), icon: <LogOut className="i" aria-hidden="true" />, onSelect: onLeave },
            ]}
        />
    );
}

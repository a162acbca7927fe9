import { Menu } from "@base-ui/react/menu";
import { ArrowDown, Bell, Check, LogOut, MailOpen, Settings, Star } from "lucide-react";
import { useMemo, useRef, type ReactNode } from "react";
import { RoomTags } from "../../client/rooms/roomTags.ts";
import { useCloseOnBack } from "../../design/closeOnBack.ts";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { openRoomSettings } from "../state/roomSettingsStore.ts";
import { useNotificationChoices } from "./NotificationMenu.tsx";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

/** Releasing the button that opened the menu must not close it. */
const OPENING_PRESS_MS = 400;

export interface RowMenuTarget {
    roomId: string;
    x: number;
    y: number;
}

export default function RowMenuContent({
    place,
    onClose,
    onLeave,
}: {
    place: RowMenuTarget;
    onClose: () => void;
    onLeave: () => void;
}) {
    const t = useTranslation();
    const client = useClient();
    const room = useStore(client.rooms).find((one) => one.id === place.roomId);
    const anchor = useMemo(() => ({ getBoundingClientRect: () => new DOMRect(place.x, place.y, 0, 0) }), [place]);
    const opened = useRef(performance.now());
    const notificationChoices = useNotificationChoices(place.roomId);
    useCloseOnBack(true, onClose);
    if (!room) return null;
    const marks = new RoomTags(client.sdk);
    const hasUnread = room.markedUnread || room.unread + room.mentions + (room.corrections ?? 0) > 0;
    const act = (promise: Promise<void>): void => {
        onClose();
        promise.catch(showError);
    };
    return (
        <Menu.Root
            open
            onOpenChange={(open) => !open && performance.now() - opened.current > OPENING_PRESS_MS && onClose()}
        >
            <Menu.Portal>
                <Menu.Positioner anchor={anchor} side="bottom" align="start" className="menu-place">
                    <Menu.Popup className="menu" aria-label={t("spaces.actions")}>
                        <Switch
                            label={t("details.favourite")}
                            icon={<Star className="i" aria-hidden="true" />}
                            on={room.favourite}
                            onSelect={() => act(marks.setFavourite(room.id, !room.favourite))}
                        />
                        <Switch
                            label={t("details.low")}
                            icon={<ArrowDown className="i" aria-hidden="true" />}
                            on={room.lowPriority}
                            onSelect={() => act(marks.setLowPriority(room.id, !room.lowPriority))}
                        />
                        <Menu.Item
                            className="menu-item"
                            onClick={() =>
                                act(
                                    hasUnread
                                        ? client.reading.markRoomRead(room.id)
                                        : marks.setMarkedUnread(room.id, true),
                                )
                            }
                        >
                            <MailOpen className="i" aria-hidden="true" />
                            {t(hasUnread ? "details.read" : "details.unread")}
                        </Menu.Item>
                        <Menu.Separator className="menu-line" />
                        {notificationChoices.map(({ label, checked, onSelect }) => (
                            <Switch
                                key={label}
                                label={label}
                                icon={<Bell className="i" aria-hidden="true" />}
                                on={checked}
                                onSelect={() => {
                                    onClose();
                                    onSelect();
                                }}
                            />
                        ))}
                        <Menu.Separator className="menu-line" />
                        <Menu.Item
                            className="menu-item"
                            onClick={() => {
                                onClose();
                                openRoomSettings.set({ roomId: room.id, what: "settings" });
                            }}
                        >
                            <Settings className="i" aria-hidden="true" />
                            {t("details.settings")}
                        </Menu.Item>
                        <Menu.Item
                            className="menu-item"
                            onClick={() => {
                                onClose();
                                onLeave();
                            }}
                        >
                            <LogOut className="i" aria-hidden="true" />
                            {t("details.leave")}
                        </Menu.Item>
                    </Menu.Popup>
                </Menu.Positioner>
            </Menu.Portal>
        </Menu.Root>
    );
}

function Switch({ label, icon, on, onSelect }: { label: string; icon: ReactNode; on: boolean; onSelect: () => void }) {
    return (
        <Menu.CheckboxItem className="menu-item" checked={on} closeOnClick onCheckedChange={onSelect}>
            {icon}
            <span className="grow">{label}</span>
            {on && <Check className="i s" aria-hidden="true" />}
        </Menu.CheckboxItem>
    );
}

/** Selects the notification level of a room. */
import type { ReactElement } from "react";
import {
    notificationLevel,
    setNotificationLevel,
    type NotificationLevel,
} from "../../client/notifications/notificationLevel.ts";
import { Menu } from "../../design/Menu.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { useTranslation } from "../useTranslation.ts";

export const LEVELS: readonly (readonly [NotificationLevel, TranslationKey])[] = [
    ["usual", "details.levelUsual"],
    ["all", "details.levelAll"],
    ["mentions", "details.levelMentions"],
    ["none", "details.levelNone"],
];

export function NotificationMenu({
    roomId,
    trigger,
}: {
    roomId: string;
    trigger: ReactElement<Record<string, unknown>>;
}) {
    const t = useTranslation();
    const client = useClient();
    // Updates with the push rules.
    useStore(client.rooms);
    const now = notificationLevel(client.sdk, roomId);
    const set = (level: NotificationLevel): void => {
        setNotificationLevel(client.sdk, roomId, level).catch(showError);
    };
    return (
        <Menu
            trigger={trigger}
            items={LEVELS.map(([level, key]) => ({
                label: t(key),
                checked: level === now,
                onSelect: () => set(level),
            }))}
        />
    );
}

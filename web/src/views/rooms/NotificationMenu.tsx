/** Selects the notification level of a room. */
import { BellOff } from "lucide-react";
import type { ReactElement } from "react";
import {
    mutedUntil,
    muteFor,
    notificationLevel,
    setNotificationLevel,
    unmute,
    type NotificationLevel,
} from "../../client/notifications/notificationLevel.ts";
import { serverNow } from "../../client/serverTime.ts";
import { Menu } from "../../design/Menu.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { DAY_MS, upcomingTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import { showError } from "../showError.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

const HOUR_MS = 3_600_000;

const DURATIONS: readonly (readonly [number, TranslationKey])[] = [
    [HOUR_MS, "details.muteHour"],
    [8 * HOUR_MS, "details.muteShift"],
    [7 * DAY_MS, "details.muteWeek"],
];

interface NotificationChoice {
    label: string;
    checked: boolean;
    onSelect: () => void;
}

/** "Muted until 17:30", or null if the room has no timed mute. */
function useMuteEnd(roomId: string): string | null {
    const t = useTranslation();
    const language = useLanguage();
    const client = useClient();
    // Updates with the push rules and the mutes.
    useStore(client.rooms);
    useStore(client.notificationSettings.timedMutes);

    const until = mutedUntil(client.sdk, roomId);
    return until === null ? null : t("details.mutedUntil", { time: upcomingTime(until, serverNow(), language) });
}

/** The entries of a menu. A running mute has one of its own, which ends it. */
export function useNotificationChoices(roomId: string): NotificationChoice[] {
    const t = useTranslation();
    const { sdk } = useClient();
    const muteEnd = useMuteEnd(roomId);
    const current = muteEnd === null ? notificationLevel(sdk, roomId) : null;

    const choice = (label: string, checked: boolean, change: () => Promise<void>): NotificationChoice => ({
        label,
        checked,
        onSelect: () => void change().catch(showError),
    });
    const level = (value: NotificationLevel, key: TranslationKey): NotificationChoice =>
        choice(t(key), value === current, () => setNotificationLevel(sdk, roomId, value));

    return [
        ...(muteEnd === null ? [] : [choice(muteEnd, true, () => unmute(sdk, roomId))]),
        level("usual", "details.levelUsual"),
        level("all", "details.levelAll"),
        level("mentions", "details.levelMentions"),
        ...DURATIONS.map(([durationMs, key]) => choice(t(key), false, () => muteFor(sdk, roomId, durationMs))),
        level("none", "details.levelNone"),
    ];
}

export function NotificationMenu({
    roomId,
    trigger,
}: {
    roomId: string;
    trigger: ReactElement<Record<string, unknown>>;
}): ReactElement {
    return <Menu trigger={trigger} items={useNotificationChoices(roomId)} />;
}

export function MuteEnd({ roomId }: { roomId: string }): ReactElement | null {
    const muteEnd = useMuteEnd(roomId);
    if (muteEnd === null) return null;

    return (
        <p className="row sm muted">
            <BellOff className="i s" aria-hidden="true" />
            {muteEnd}
        </p>
    );
}

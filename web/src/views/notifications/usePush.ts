/** Keeps the push subscription, and what the service worker needs, up to date. */
import { useEffect } from "react";
import { keepPushKeys, removePushKeys } from "../../client/notifications/pushKeys.ts";
import { canReceivePush, enablePush, savePushSettings } from "../../client/notifications/webPush.ts";
import { useStore } from "../../design/useStore.ts";
import { t } from "../../i18n/i18n.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage } from "../useTranslation.ts";
import { permission } from "./permission.ts";
import { notificationPreferences } from "./preferences.ts";
import { logged } from "../../model/failureLog.ts";

/** Stores the preferences and translations of this page for the service worker. */
export function sharePushSettings(): Promise<void> {
    const { text, sounds } = notificationPreferences.getSnapshot();
    return savePushSettings({
        showsText: text,
        sounds,
        texts: {
            from: t("notifications.from", { name: "{name}", room: "{room}" }),
            priority: t("notifications.priority", { from: "{from}" }),
            newMessage: t("notifications.newMessage"),
            invitation: t("notifications.invitation"),
            activated: t("notifications.activated"),
        },
        callTexts: {
            ringing: t("notifications.callRinging"),
            missed: t("notifications.callMissed"),
            answered: t("notifications.callAnswered"),
            declined: t("notifications.callDeclined"),
            made: t("notifications.callMade"),
        },
        changeTexts: {
            correction: t("notifications.correction", { text: "{text}" }),
            corrected: t("notifications.corrected"),
            deleted: t("rooms.deleted"),
        },
    });
}

export function usePush(): void {
    const client = useClient();
    const language = useLanguage();
    const { whenClosed, text, sounds } = useStore(notificationPreferences);
    const synced = useStore(client.synced);
    const isOn = useStore(permission) === "granted" && whenClosed && synced && canReceivePush(client);
    useEffect(() => {
        if (!isOn) return;
        // The browser may have replaced the subscription. A failure is repaired at the next start.
        sharePushSettings()
            .then(() => enablePush(client, language))
            .catch(logged("usePush"));
    }, [client, isOn, language, text, sounds]);
    useEffect(() => {
        if (!isOn) return undefined;
        if (text) return keepPushKeys(client.sdk);
        removePushKeys().catch(logged("usePush"));
        return undefined;
    }, [client, isOn, text]);
}

/** What this browser needs in order to ring: the permission, and pushes for the time when Alphorn is closed. */
import { canReceivePush, disablePush, enablePush } from "../../../client/notifications/webPush.ts";
import { Button } from "../../../design/Button.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { useStore } from "../../../design/useStore.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { permission, requestPermission } from "../../notifications/permission.ts";
import { notificationPreferences } from "../../notifications/preferences.ts";
import { sharePushSettings } from "../../notifications/usePush.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { IS_IPHONE } from "./pushState.ts";

export function ThisBrowser() {
    const t = useTranslation();
    const client = useClient();
    const language = useLanguage();
    const { whenClosed } = useStore(notificationPreferences);
    const may = useStore(permission);
    const action = useAsyncAction();
    const change = async (on: boolean): Promise<void> => {
        if (!on) {
            await disablePush(client);
            return notificationPreferences.change({ whenClosed: false });
        }
        await requestPermission();
        if (permission.getSnapshot() !== "granted") return undefined;
        await sharePushSettings();
        const works = await enablePush(client, language);
        return works ? notificationPreferences.change({ whenClosed: true }) : action.fail("notifications.noService");
    };
    const unsupported = IS_IPHONE ? "notifications.addToHome" : "notifications.noPush";
    return (
        <section>
            <h3>{t("notifications.thisBrowser")}</h3>
            {may === "default" && (
                <div className="row wrap">
                    <Button onClick={() => void requestPermission()}>{t("notifications.allowHere")}</Button>
                    <span className="hint">{t("notifications.askOnce")}</span>
                </div>
            )}
            {canReceivePush(client) ? (
                <Switch
                    label={t("notifications.whenClosed")}
                    hint={t("notifications.whenClosedHint")}
                    checked={whenClosed && may === "granted"}
                    disabled={action.busy || may === "denied"}
                    onChange={(on) => void action.run(() => change(on))}
                />
            ) : (
                <p className="hint">{t(client.session.shared ? "notifications.notShared" : unsupported)}</p>
            )}
            {may === "denied" && <p className="hint">{t("notifications.denied")}</p>}
            {may === "none" && <p className="hint">{t("notifications.none")}</p>}
            {IS_IPHONE && <p className="hint">{t("notifications.thisIPhone")}</p>}
            <ErrorLine error={action.error} />
        </section>
    );
}

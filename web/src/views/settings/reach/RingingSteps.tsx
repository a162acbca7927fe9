/** How to make each kind of phone ring while Alphorn is closed. */
import { useCallback, useMemo, useState } from "react";
import { pushApi } from "../../../client/notifications/pushDevices.ts";
import { Button } from "../../../design/Button.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { QrCode } from "../../security/QrCode.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { usePushDevices } from "./pushState.ts";

export function RingingSteps() {
    const t = useTranslation();
    const { value } = usePushDevices();
    return (
        <>
            <Android address={value?.server_url ?? location.origin} />
            <LoudAlerts exists={value?.devices.some((one) => one.way === "alert_topic") ?? false} />
            <section>
                <h3>iPhone</h3>
                <p className="hint">{t("notifications.iPhone")}</p>
            </section>
        </>
    );
}

function Android({ address }: { address: string }) {
    const t = useTranslation();
    const copy = useCallback(
        () =>
            void navigator.clipboard?.writeText(address).then(() => toasts.show({ title: t("notifications.copied") })),
        [address, t],
    );
    return (
        <section>
            <h3>Android</h3>
            <p className="hint">{t("notifications.androidHint")}</p>
            <ol className="ring-steps">
                <li>{t("notifications.stepInstall")}</li>
                <li>
                    {t("notifications.stepServer")}
                    <div className="row wrap">
                        <code className="mono">{address}</code>
                        <Button size="small" onClick={copy}>
                            {t("notifications.copy")}
                        </Button>
                    </div>
                </li>
                <li>{t("notifications.stepBattery")}</li>
                <li>{t("notifications.stepApp")}</li>
            </ol>
        </section>
    );
}

function LoudAlerts({ exists }: { exists: boolean }) {
    const t = useTranslation();
    const { sdk } = useClient();
    const api = useMemo(() => pushApi(sdk), [sdk]);
    const [link, setLink] = useState<string | null>(null);
    const action = useAsyncAction();
    const create = (): void => void action.run(async () => setLink((await api.createAlertTopic()).link));
    const remove = (): void => void action.run(() => api.removeAlertTopic().then(() => setLink(null)));
    return (
        <section>
            <h3>{t("notifications.loud")}</h3>
            <p className="hint">{t("notifications.loudHint")}</p>
            {link && (
                <div className="ring-topic">
                    <QrCode of={link} label={t("notifications.loudCode")} />
                    <div className="stack">
                        <p>{t("notifications.loudSteps")}</p>
                        <p className="hint">{t("notifications.loudSecret")}</p>
                        <a href={link}>{t("notifications.loudOpen")}</a>
                    </div>
                </div>
            )}
            <div className="row wrap">
                <Button disabled={action.busy} onClick={create}>
                    {t(exists || link ? "notifications.loudReplace" : "notifications.loudCreate")}
                </Button>
                {(exists || link) && (
                    <Button disabled={action.busy} onClick={remove}>
                        {t("notifications.endQuiet")}
                    </Button>
                )}
            </div>
            <ErrorLine error={action.error} />
        </section>
    );
}

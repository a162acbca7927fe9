/** "Does this device ring?": the devices that receive notifications, a test, and how to set up each kind of device. */
import { useCallback, useMemo, useState } from "react";
import {
    type PushDevice,
    type PushDevices,
    pushApi,
    TEST_DELAY_SECONDS,
} from "../../client/notifications/pushDevices.ts";
import { canReceivePush, disablePush, enablePush } from "../../client/notifications/webPush.ts";
import { Button } from "../../design/Button.tsx";
import { Switch } from "../../design/Switch.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { dateAndTime } from "../../model/time.ts";
import { useClient } from "../ClientContext.ts";
import type { AlphornClient } from "../../client/client.ts";
import { useServerData, type ServerData } from "../data/useServerData.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { Link } from "../Link.tsx";
import { permission, requestPermission } from "../notifications/permission.ts";
import { notificationPreferences } from "../notifications/preferences.ts";
import { sharePushSettings } from "../notifications/usePush.ts";
import { QrCode } from "../security/QrCode.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";

const REFRESH_MS = 3_000;
const IS_IPHONE =
    /iPhone|iPad/.test(navigator.userAgent) || (/Macintosh/.test(navigator.userAgent) && navigator.maxTouchPoints > 1);

const apiOf = ({ sdk }: AlphornClient): ReturnType<typeof pushApi> => pushApi(sdk);

function usePushDevices(): ServerData<PushDevices> {
    return useServerData(apiOf, ["push devices"], (api) => api.devices(), REFRESH_MS);
}

export function RingSection() {
    const t = useTranslation();
    const { value, error } = usePushDevices();
    const iPhone = <IPhone />;
    return (
        <>
            <ThisBrowser />
            {IS_IPHONE && iPhone}
            <DeviceList value={value} error={error} />
            <Link to={{ page: "alerts", section: "computers" }}>{t("notifications.desktop")}</Link>
            <Android address={value?.server_url ?? location.origin} />
            <LoudAlerts exists={value?.devices.some((one) => one.way === "alert_topic") ?? false} />
            {!IS_IPHONE && iPhone}
        </>
    );
}

/** The last step of adding a phone, on the computer. */
export function PhoneRinging({ isApp }: { isApp: boolean }) {
    const { value, error } = usePushDevices();
    return (
        <>
            <DeviceList value={value} error={error} />
            {isApp && <Android address={value?.server_url ?? location.origin} />}
            <IPhone />
        </>
    );
}

function ThisBrowser() {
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
            <ErrorLine error={action.error} />
        </section>
    );
}

function stateOf({ active, connected }: PushDevice): [tone: string, text: TranslationKey] {
    if (!active) return ["urgent", "notifications.notActive"];
    if (connected === null) return ["info", "notifications.needsInternet"];
    return connected ? ["ok", "notifications.connected"] : ["urgent", "notifications.disconnected"];
}

function DeviceList({ value, error }: Pick<ServerData<PushDevices>, "value" | "error">) {
    const devices = value?.devices;
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const action = useAsyncAction();
    const test = (): void =>
        void action.run(
            () => pushApi(sdk).test(language),
            t("notifications.testSent", { seconds: TEST_DELAY_SECONDS }),
        );
    return (
        <section>
            <h3>{t("notifications.ringing")}</h3>
            <ErrorLine error={error} />
            {devices?.length === 0 && <p className="hint">{t("notifications.nothingRings")}</p>}
            {devices && devices.length > 0 && (
                <ul className="devices">
                    {devices.map((device, index) => (
                        <DeviceRow key={index} device={device} />
                    ))}
                </ul>
            )}
            <div className="row wrap">
                <Button variant="primary" disabled={action.busy || !devices?.length} onClick={test}>
                    {t("notifications.test")}
                </Button>
                <span className="hint" role="status">
                    {action.done}
                </span>
            </div>
            <ErrorLine error={action.error} />
        </section>
    );
}

function DeviceRow({ device }: { device: PushDevice }) {
    const t = useTranslation();
    const language = useLanguage();
    const { session } = useClient();
    const [tone, state] = stateOf(device);
    const isTopic = device.way === "alert_topic";
    const name = isTopic ? t("notifications.loud") : device.device_name;
    const details = [
        device.app_name,
        device.confirmed_at && t("notifications.confirmedAt", { time: dateAndTime(device.confirmed_at, language) }),
        device.connected === false &&
            device.connected_at &&
            t("notifications.connectedAt", { time: dateAndTime(device.connected_at, language) }),
    ];
    return (
        <li>
            <div className="grow">
                <div className="row wrap">
                    <b>
                        <bdi>{name}</bdi>
                    </b>
                    {device.device_id === session.deviceId && (
                        <span className="tag">{t("notifications.thisBrowser")}</span>
                    )}
                    <span className={`tag ${tone}`}>{t(state)}</span>
                </div>
                <div className="sm muted">{details.filter(Boolean).join(" · ")}</div>
            </div>
        </li>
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

function IPhone() {
    const t = useTranslation();
    return (
        <section>
            <h3>iPhone</h3>
            <p className="hint">{t(IS_IPHONE ? "notifications.thisIPhone" : "notifications.iPhone")}</p>
            <Link to={{ page: "alerts", section: "contact" }}>{t("notifications.addNumber")}</Link>
        </section>
    );
}

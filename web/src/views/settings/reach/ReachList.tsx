/** Every device, computer and number that reaches this user, with its state, and the test. */
import { useState, type ReactNode } from "react";
import type { AlertsApi } from "../../../client/alerts/api.ts";
import { pushApi, TEST_DELAY_SECONDS, type PushDevice } from "../../../client/notifications/pushDevices.ts";
import { Button } from "../../../design/Button.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { dateAndTime } from "../../../model/time.ts";
import { MutedNotices } from "../../alerts/MutedNotices.tsx";
import { STATUS_REFRESH_MS, Status } from "../../alerts/ringing/Status.tsx";
import { startSiren } from "../../alerts/siren.ts";
import { useClient } from "../../ClientContext.ts";
import { alertsApiOf, useInbox } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { CHANNEL_LABELS } from "../../parts/alertLabels.ts";
import { ConfirmButton } from "../../parts/controls.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { useAddresses } from "./Contact.tsx";
import { usePushDevices } from "./pushState.ts";

type Computer = Awaited<ReturnType<AlertsApi["desktops"]>>["desktops"][number];

const SIREN_MS = 2_000;
const CHANNELS = ["sms", "voice", "email"] as const;

export function ReachList() {
    const t = useTranslation();
    const { deviceId } = useClient().session;
    const push = usePushDevices();
    const computers = useServerData(alertsApiOf, ["desktops"], (api) => api.desktops(), STATUS_REFRESH_MS);
    const { value: addresses, error } = useAddresses();
    const channels = useInbox()?.channels ?? [];

    const devices = push.value?.devices;
    const desktops = computers.value?.desktops;
    const ringsWhenClosed = devices?.some((one) => one.device_id === deviceId && one.way !== "alert_topic");
    return (
        <section>
            <ul className="devices" aria-label={t("notifications.ringing")}>
                {!ringsWhenClosed && (
                    <Row
                        name={t("notifications.thisBrowser")}
                        tags={<span className="tag info">{t("notifications.whileOpen")}</span>}
                    />
                )}
                {devices?.map((device, index) => (
                    <DeviceRow key={index} device={device} />
                ))}
                {desktops?.map((computer) => (
                    <ComputerRow key={computer.id} computer={computer} />
                ))}
                {addresses &&
                    CHANNELS.filter((channel) => channels.includes(channel)).map((channel) => (
                        <Row
                            key={channel}
                            name={t(CHANNEL_LABELS[channel])}
                            tags={
                                addresses[channel] ?? <span className="tag urgent">{t("alerts.outcomeNoAddress")}</span>
                            }
                        />
                    ))}
            </ul>
            <ErrorLine error={push.error ?? computers.error ?? error} />
            {devices?.length === 0 && desktops?.length === 0 && (
                <p className="ct urgent">{t("notifications.nothingRings")}</p>
            )}
            <MutedNotices />
            <TestRing hasDevices={devices?.length !== 0} />
        </section>
    );
}

function TestRing({ hasDevices }: { hasDevices: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const action = useAsyncAction();
    const [underWay, setUnderWay] = useState(0);

    const arrive = (): void => {
        setUnderWay((count) => count - 1);
        setTimeout(startSiren(false), SIREN_MS);
    };
    const test = async (): Promise<void> => {
        setUnderWay((count) => count + 1);
        // For five seconds after a click, browsers allow sounds that they would block for a real alert.
        setTimeout(arrive, TEST_DELAY_SECONDS * 1_000);
        await pushApi(sdk).test(language);
    };
    const sent = t(hasDevices ? "notifications.testSent" : "notifications.testSentHere", {
        seconds: TEST_DELAY_SECONDS,
    });
    return (
        <>
            <div className="row wrap">
                <Button variant="primary" disabled={action.busy} onClick={() => void action.run(test, sent)}>
                    {t("notifications.test")}
                </Button>
                <span role="status">{underWay > 0 && action.done}</span>
            </div>
            <p className="hint">{t("notifications.testHint")}</p>
            <ErrorLine error={action.error} />
        </>
    );
}

interface RowProps {
    name: string;
    tags: ReactNode;
    details?: string;
    children?: ReactNode;
}

function Row({ name, tags, details, children }: RowProps) {
    return (
        <li>
            <div className="grow">
                <div className="row wrap">
                    <b>
                        <bdi>{name}</bdi>
                    </b>
                    {tags}
                </div>
                {details && <div className="sm muted">{details}</div>}
            </div>
            {children}
        </li>
    );
}

function stateOf({ active, connected }: PushDevice): [tone: string, text: TranslationKey] {
    if (!active) return ["urgent", "notifications.notActive"];
    if (connected === null) return ["info", "notifications.needsInternet"];
    return connected ? ["ok", "notifications.connected"] : ["urgent", "notifications.disconnected"];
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
    const tags = (
        <>
            {device.device_id === session.deviceId && <span className="tag">{t("notifications.thisBrowser")}</span>}
            <span className={`tag ${tone}`}>{t(state)}</span>
        </>
    );
    return <Row name={name} tags={tags} details={details.filter(Boolean).join(" · ")} />;
}

function ComputerRow({ computer: { id, name, paired_at, status } }: { computer: Computer }) {
    const t = useTranslation();
    const details = t("ringing.pairedAt", { time: dateAndTime(paired_at, useLanguage()) });
    return (
        <Row name={name} tags={<Status status={status} />} details={details}>
            <ConfirmButton label={t("alerts.remove")} submit={(api) => api.removeDesktop(id)}>
                <p>{t("ringing.stopsRinging", { name })}</p>
            </ConfirmButton>
        </Row>
    );
}

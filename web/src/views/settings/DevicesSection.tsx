/** The devices of this user. Only unverified ones are marked. */
import { LogOut, MonitorSmartphone, Pencil, ShieldCheck } from "lucide-react";
import { useId, useState, type FormEvent } from "react";
import type { Device } from "../../client/session/devices.ts";
import { exactTime } from "../../model/time.ts";
import { Button, IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { toasts } from "../../design/Toasts.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { securityDialog } from "../security/securityStore.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { LetDeviceIn } from "./LetDeviceIn.tsx";
import { SupportLog } from "./SupportLog.tsx";

export function DevicesSection() {
    const t = useTranslation();
    const client = useClient();
    const devices = useStore(client.devices);
    const [renamed, setRenamed] = useState<Device | null>(null);
    const action = useAsyncAction();
    const others = devices?.filter((one) => !one.isCurrent) ?? [];
    const { state } = useStore(client.security);
    const [hadKeys, setHadKeys] = useState(false);
    const signOut = async (ids: string[]): Promise<void> => {
        const isVerified = others.some(({ id, verified }) => verified && ids.includes(id));
        if (!(await action.run(() => client.devices.signOut(ids)))) return;

        toasts.show({ title: t("settings.signedOut", { count: ids.length }) });
        setHadKeys(isVerified);
    };
    const replace = (): void => {
        setHadKeys(false);
        securityDialog.set("replace");
    };
    const verify = (device: Device): void => {
        if (device.isCurrent) securityDialog.set("this-device");
        else void action.run(() => client.verifications.requestOwnDevice(device.id));
    };
    return (
        <section className="stack">
            <h3>{t("settings.devices")}</h3>
            <p className="hint">{t("settings.devicesHint")}</p>
            {hadKeys && state !== "unverified" && (
                <div className="stack" role="status">
                    <p>{t("settings.lostDevice")}</p>
                    <div>
                        <Button onClick={replace}>{t("settings.renewKeys")}</Button>
                    </div>
                </div>
            )}
            <ul className="devices">
                {(devices ?? []).map((device) => (
                    <Row
                        key={device.id}
                        device={device}
                        onRename={() => setRenamed(device)}
                        onSignOut={() => void signOut([device.id])}
                        onVerify={() => verify(device)}
                    />
                ))}
            </ul>
            <ErrorLine error={action.error} />
            {others.length > 1 && (
                <div>
                    <Button disabled={action.busy} onClick={() => void signOut(others.map((one) => one.id))}>
                        {t("settings.signOutOthers")}
                    </Button>
                </div>
            )}
            <LetDeviceIn />
            <SupportLog />
            {renamed && <RenameDialog device={renamed} onClose={() => setRenamed(null)} />}
        </section>
    );
}

function Row({
    device,
    onRename,
    onSignOut,
    onVerify,
}: {
    device: Device;
    onRename: () => void;
    onSignOut: () => void;
    onVerify: () => void;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const seen =
        device.lastSeenAt === null
            ? t("settings.neverSeen")
            : t("settings.lastSeen", { time: exactTime(device.lastSeenAt, language) });
    return (
        <li>
            <MonitorSmartphone className="i l dim" aria-hidden="true" />
            <div className="grow">
                <div className="row wrap">
                    <Name of={device.name === device.id ? t("settings.unnamedDevice") : device.name} className="b" />
                    {device.isCurrent && <span className="tag ok">{t("security.thisDevice")}</span>}
                    {device.isShared && <span className="tag">{t("security.sharedDevice")}</span>}
                    {device.verified === false && <span className="tag urgent">{t("settings.notConfirmed")}</span>}
                    {device.verified === null && <span className="tag">{t("settings.noKeys")}</span>}
                </div>
                <div className="sm dim">{device.isCurrent ? t("settings.now") : seen}</div>
            </div>
            {device.verified === false && (
                <IconButton label={t("security.compareKeys")} onClick={onVerify}>
                    <ShieldCheck className="i" aria-hidden="true" />
                </IconButton>
            )}
            <IconButton label={t("settings.rename")} onClick={onRename}>
                <Pencil className="i" aria-hidden="true" />
            </IconButton>
            {!device.isCurrent && (
                <IconButton label={t("shell.signOut")} onClick={onSignOut}>
                    <LogOut className="i" aria-hidden="true" />
                </IconButton>
            )}
        </li>
    );
}

function RenameDialog({ device, onClose }: { device: Device; onClose: () => void }) {
    const t = useTranslation();
    const { devices } = useClient();
    const [name, setName] = useState(device.name);
    const action = useAsyncAction();
    const form = useId();
    const submit = async (event: FormEvent): Promise<void> => {
        event.preventDefault();
        if (name.trim() !== "" && (await action.run(() => devices.rename(device.id, name.trim())))) onClose();
    };
    return (
        <Dialog
            title={t("settings.renameTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" type="submit" form={form} disabled={action.busy || name.trim() === ""}>
                        {t("settings.rename")}
                    </Button>
                </>
            }
        >
            <form id={form} onSubmit={(event) => void submit(event)}>
                <Field
                    label={t("settings.deviceName")}
                    hint={t("settings.deviceNameHint")}
                    autoFocus
                    value={name}
                    maxLength={100}
                    onChange={(event) => setName(event.target.value)}
                    error={action.error && t(action.error)}
                />
            </form>
        </Dialog>
    );
}

/** After an intruder was signed out: replaces the password, and the keys that it has opened. */
import { useEffect, useState, type ReactNode } from "react";
import type { Device } from "../../client/session/devices.ts";
import type { PasswordProof } from "../../client/session/passwordProof.ts";
import { fetchSignInOptions, type SignInOptions } from "../../client/session/signInOptions.ts";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { Switch } from "../../design/Switch.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { Trans } from "../Trans.tsx";
import { useTranslation } from "../useTranslation.ts";
import { PasswordForm } from "./PasswordForm.tsx";
import { RenewButton } from "./RenewButton.tsx";

interface Props {
    device: Device;
    password?: PasswordProof;
    onClose: () => void;
}

export function SignInEndedDialog({ device, password, onClose }: Props): ReactNode {
    const t = useTranslation();
    const { sdk, security, session } = useClient();
    const { state } = useStore(security);
    const canRenew = state !== "unverified" && state !== "unknown" && !session.shared;
    // New keys need the whole key backup. If that is damaged, the password can still be changed.
    const [renews, setRenews] = useState(true);

    const [options, setOptions] = useState<SignInOptions | null>(null);
    useEffect(() => void fetchSignInOptions(sdk.getAccessToken()).then(setOptions), [sdk]);
    const inDirectory = typeof options?.directory_unlocks === "boolean";
    const opensKeys = !inDirectory || options?.keys_exposed === true;

    return (
        <Dialog title={t("security.signInEnded")} closeLabel={t("shell.close")} onClose={onClose}>
            <p>
                <Trans of="security.signInEndedText" device={<Name of={device.name} />} />{" "}
                {opensKeys && t("security.keysAtRisk")}
            </p>
            {inDirectory && <p>{t("settings.inDirectory")}</p>}
            {opensKeys && !canRenew && <p>{t("security.protectElsewhere", { button: t("settings.protect") })}</p>}
            {opensKeys && canRenew && inDirectory && (
                <>
                    <p>{`${t("settings.renewWithoutPassword")} ${t("settings.renewEffects")}`}</p>
                    <RenewButton onDone={onClose} />
                </>
            )}
            {canRenew && !inDirectory && (
                <Switch
                    label={t("settings.renewKeys")}
                    hint={`${t("settings.renewWithPassword")} ${t("settings.renewEffects")}`}
                    checked={renews}
                    onChange={setRenews}
                />
            )}
            {!inDirectory && <PasswordForm current={password} renews={canRenew && renews} onDone={onClose} />}
        </Dialog>
    );
}

/** The devices that receive the keys of a call, and the code that participants can compare. */
import { ShieldAlert, ShieldCheck } from "lucide-react";
import { useState } from "react";
import type { CallTrust } from "../../client/calls/callTrust.ts";
import { IconButton } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { isShown } from "../../model/telephones.ts";
import { useTranslation } from "../useTranslation.ts";
import { WhoCanHear } from "./TelephoneNotice.tsx";

/** It also names devices that have no tile, because they send nothing. */
export function UnverifiedLine({ trust }: { trust: CallTrust }) {
    const t = useTranslation();
    const names = useStore(trust)
        .holders.filter(({ isSigned }) => !isSigned)
        .map(({ person }) => person.name);
    return (
        names.length > 0 && (
            <p className="sm ell urgent ct" aria-live="polite">
                {t("calls.unverifiedDevices", { number: names.length, names: names.join(", ") })}
            </p>
        )
    );
}

export function SecurityButton({ trust }: { trust: CallTrust }) {
    const t = useTranslation();
    const [isOpen, setOpen] = useState(false);
    const { holders, code } = useStore(trust);
    const warning = useStore(trust.telephoneWarning);
    const Icon = code && !isShown(warning) && holders.every(({ isSigned }) => isSigned) ? ShieldCheck : ShieldAlert;
    return (
        <>
            <IconButton label={t("calls.securityCode")} onClick={() => setOpen(true)}>
                <Icon className="i" aria-hidden="true" />
            </IconButton>
            {isOpen && (
                <Dialog title={t("calls.securityCode")} closeLabel={t("shell.close")} onClose={() => setOpen(false)}>
                    {warning !== "none" && <WhoCanHear isConnected={isShown(warning)} />}
                    {warning !== "none" && <p>{t("telephones.keys")}</p>}
                    <p className="mono b" data-code={code}>
                        {code ?? t("calls.noCode")}
                    </p>
                    <p>{t("calls.securityCodeText")}</p>
                    {holders.map(({ userId, deviceId, person, isSigned }) => (
                        <p key={`${userId} ${deviceId}`} className="row">
                            <Name of={person.name} className="grow" />
                            <span className={isSigned ? "tag ok" : "tag urgent"}>
                                {t(isSigned ? "calls.signedDevice" : "calls.unverifiedDevice")}
                            </span>
                        </p>
                    ))}
                </Dialog>
            )}
        </>
    );
}

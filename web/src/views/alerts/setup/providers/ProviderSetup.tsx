/** The part of a channel's card in which administrators set up, change and remove its provider. */
import { useState } from "react";
import type { Schemas } from "../../../../client/alerts/api.ts";
import { Button } from "../../../../design/Button.tsx";
import type { TranslationKey } from "../../../../i18n/i18n.ts";
import { ErrorLine } from "../../../ErrorLine.tsx";
import { alertsApiOf } from "../../../data/useAlerts.ts";
import { useServerData } from "../../../data/useServerData.ts";
import { ConfirmButton } from "../../../parts/controls.tsx";
import { useTranslation } from "../../../useTranslation.ts";
import { MailForm } from "./MailForm.tsx";
import { SmsForm } from "./SmsForm.tsx";
import { KINDS } from "./smsKinds.ts";

type Channel = "email" | "sms";

const OBSTACLES: Record<Schemas["SetupObstacle"], TranslationKey> = {
    in_file: "adminProviders.inFile",
    not_allowed: "adminProviders.notAllowed",
    no_base_url: "adminProviders.noBaseUrl",
};

const LABELS: Record<Channel, Record<"setUp" | "removal", TranslationKey>> = {
    email: { setUp: "adminProviders.setUpMail", removal: "adminProviders.removeMailHint" },
    sms: { setUp: "adminProviders.setUpSms", removal: "adminProviders.removeSmsHint" },
};

function summaryOf({ email, sms }: Schemas["SavedProviders"], channel: Channel): string {
    const parts =
        channel === "email"
            ? [email.settings?.server, email.settings?.sender]
            : [
                  sms.settings?.preset && KINDS[sms.settings.preset].name,
                  sms.settings?.origin,
                  sms.settings?.prefixes.join(", "),
              ];
    return parts.filter(Boolean).join(" · ");
}

export function ProviderSetup({ channel }: { channel: Channel }) {
    const t = useTranslation();
    const { value, error } = useServerData(alertsApiOf, ["saved providers"], (api) => api.providers());
    const [isOpen, setOpen] = useState(false);
    const [testedWith, setTestedWith] = useState<string | null>(null);
    if (!value) return <ErrorLine error={error} />;

    const close = (to: string | null): void => {
        setOpen(false);
        setTestedWith(to);
    };
    if (isOpen && channel === "email") return <MailForm saved={value.email.settings ?? null} onClose={close} />;
    if (isOpen) return <SmsForm saved={value.sms.settings ?? null} callbackUrl={value.callback_url} onClose={close} />;

    const { settings, obstacle, error: damage } = value[channel];
    const isSaved = !!(settings || damage);
    const isUnused = obstacle === "in_file";
    const summary = summaryOf(value, channel);
    return (
        <>
            {obstacle && <p className="sm muted">{t(OBSTACLES[obstacle])}</p>}
            {settings && (
                <p className="sm">{t(isUnused ? "adminProviders.unused" : "adminProviders.inUse", { summary })}</p>
            )}
            {damage && (
                <div className="al-note critical">
                    <b>{t("adminProviders.unusable")}</b>
                    <p className="sm" lang="en">
                        {damage}
                    </p>
                </div>
            )}
            {channel === "sms" && value.country_code && (
                <p className="sm muted">{t("adminProviders.country", { code: `+${value.country_code}` })}</p>
            )}
            {settings && testedWith && (
                <p role="status" className="al-note ok">
                    {t("adminProviders.saved", { to: testedWith })}
                </p>
            )}
            {(isSaved || !obstacle) && (
                <div className="row wrap">
                    {!obstacle && (
                        <Button size="small" onClick={() => setOpen(true)}>
                            {t(settings ? "adminProviders.edit" : LABELS[channel].setUp)}
                        </Button>
                    )}
                    {isSaved && (
                        <ConfirmButton label={t("alerts.remove")} submit={(api) => api.removeProvider(channel)}>
                            <p>{isUnused ? summary : t(LABELS[channel].removal)}</p>
                        </ConfirmButton>
                    )}
                </div>
            )}
        </>
    );
}

/** The port at which sources send e-mails. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { useInbox } from "../../data/useAlerts.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { ConfirmButton, FormDialog } from "../../parts/controls.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";

export function MailIntake({ status: { settings, error, failures } }: { status: Schemas["MailStatus"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const isAdministrator = useInbox()?.can_assign_roles;
    const saved = { listen: settings?.listen ?? "0.0.0.0:2525", networks: settings?.networks.join(", ") ?? "" };
    const [form, setForm] = useState<typeof saved | null>(null);
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("sources.mail")}</h2>
                {isAdministrator && settings && (
                    <ConfirmButton label={t("sources.turnOff")} submit={(api) => api.stopMailIntake()}>
                        {t("sources.turnOffHint")}
                    </ConfirmButton>
                )}
                {isAdministrator && (
                    <Button onClick={() => setForm(saved)}>{t(settings ? "onCall.edit" : "sources.setUp")}</Button>
                )}
            </div>
            <p className="hint">{t("sources.mailHint")}</p>
            {error ? (
                <ErrorText text={error} />
            ) : (
                <p>{settings ? t("sources.listening", saved) : t("sources.mailOff")}</p>
            )}
            {settings &&
                failures.map(({ at, reason }) => (
                    <p key={`${at} ${reason}`} className="al-note urgent">
                        {t("sources.refused", { time: dateAndTime(at, language), reason })}
                    </p>
                ))}
            {form && (
                <FormDialog
                    title={t("sources.mail")}
                    label={t("alerts.save")}
                    onClose={() => setForm(null)}
                    submit={(api) =>
                        api.saveMailIntake({
                            listen: form.listen.trim().replace(/^\d+$/, "0.0.0.0:$&"),
                            networks: form.networks.split(/[\s,;]+/).filter(Boolean),
                        })
                    }
                >
                    <Field
                        label={t("sources.networks")}
                        placeholder="10.1.0.0/16, 10.2.0.15"
                        required
                        value={form.networks}
                        onChange={({ target }) => setForm({ ...form, networks: target.value })}
                    />
                    <Field
                        label={t("sources.listen")}
                        required
                        value={form.listen}
                        onChange={({ target }) => setForm({ ...form, listen: target.value })}
                    />
                </FormDialog>
            )}
        </div>
    );
}

/** How alerts reach this user, and who is alerted if they do not answer. */
import { useState } from "react";
import type { Schemas, AlertsApi } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { PersonButton, PersonName } from "../../parts/controls.tsx";
import { CHANNEL_LABELS } from "../../parts/alertLabels.ts";
import { startSiren } from "../siren.ts";
import { useInbox, useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";

const SOUND_TEST_MS = 2_000;
/** For five seconds after a click, browsers allow sounds that they would block for a real alert. */
const SOUND_DELAY_MS = 6_000;

function SoundTest() {
    const t = useTranslation();
    const [isWaiting, setWaiting] = useState(false);
    const start = (): void => {
        if (isWaiting) return;
        setWaiting(true);
        setTimeout(() => {
            setWaiting(false);
            setTimeout(startSiren(false), SOUND_TEST_MS);
        }, SOUND_DELAY_MS);
    };
    return <Button onClick={start}>{t(isWaiting ? "alerts.soundComing" : "alerts.testSound")}</Button>;
}

export function ContactPage() {
    const t = useTranslation();
    const { value, error } = useServerData(alertsApiOf, ["contact"], (api) => api.contact());
    return (
        <Page title={t("alerts.contact")}>
            {value ? <ContactForm addresses={value} /> : <ErrorLine error={error} />}
            <div className="card al-box al-narrow">
                <p>{t("alerts.soundHint")}</p>
                <div>
                    <SoundTest />
                </div>
            </div>
        </Page>
    );
}

function ContactForm({ addresses }: { addresses: Schemas["Addresses"] }) {
    const t = useTranslation();
    const channels = useInbox()?.channels ?? [];
    const action = useAlertAction();
    const [contact, setContact] = useState(addresses.contact);
    const save = (api: AlertsApi) => api.setContact(contact).then(() => toasts.show({ title: t("alerts.saved") }));
    return (
        <form
            className="card al-box al-narrow"
            onSubmit={(event) => {
                event.preventDefault();
                action.run(save);
            }}
        >
            {(["email", "sms", "voice"] as const)
                .filter((channel) => channels.includes(channel))
                .map((channel) => (
                    <p key={channel}>
                        <b>{t(CHANNEL_LABELS[channel])}</b> · {addresses[channel] ?? t("alerts.outcomeNoAddress")}
                    </p>
                ))}
            {(channels.includes("sms") || channels.includes("voice") || addresses.contact.mobile) && (
                <Field
                    label={t("alerts.mobile")}
                    hint={t("alerts.mobileHint")}
                    type="tel"
                    autoComplete="tel"
                    value={contact.mobile ?? ""}
                    onChange={(event) => setContact({ ...contact, mobile: event.target.value || null })}
                />
            )}
            <h2>{t("alerts.deputy")}</h2>
            <p className="hint">{t("alerts.deputyHint")}</p>
            <div className="row wrap">
                {contact.deputy && <PersonName id={contact.deputy} />}
                <PersonButton
                    label={t("alerts.chooseDeputy")}
                    onChoose={(person) => setContact({ ...contact, deputy: person.user_id })}
                />
                {contact.deputy && (
                    <Button variant="plain" onClick={() => setContact({ ...contact, deputy: null })}>
                        {t("alerts.remove")}
                    </Button>
                )}
            </div>
            {action.error && <ErrorText text={action.error} />}
            <div>
                <Button type="submit" variant="primary" disabled={action.busy}>
                    {t("alerts.save")}
                </Button>
            </div>
        </form>
    );
}

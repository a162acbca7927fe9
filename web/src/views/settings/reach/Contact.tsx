/** The user's number for alerts, and who is alerted if they do not answer. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { alertsApiOf, useAlertAction, useInbox } from "../../data/useAlerts.ts";
import { useServerData, type ServerData } from "../../data/useServerData.ts";
import { ErrorText } from "../../ErrorLine.tsx";
import { PersonButton, PersonName } from "../../parts/controls.tsx";
import { useTranslation } from "../../useTranslation.ts";

type Contact = Schemas["Addresses"]["contact"];

export const useAddresses = (): ServerData<Schemas["Addresses"]> =>
    useServerData(alertsApiOf, ["contact"], (api) => api.contact());

/** Number and deputy are stored together, so a change of one starts from what the server has now. */
function useChange() {
    const t = useTranslation();
    const action = useAlertAction();
    const save = (change: Partial<Contact>): void =>
        action.run(async (api) => {
            await api.setContact({ ...(await api.contact()).contact, ...change });
            toasts.show({ title: t("alerts.saved") });
        });

    return { ...action, save };
}

export function MobileNumber({ stored }: { stored: string }) {
    const t = useTranslation();
    const channels = useInbox()?.channels ?? [];
    const { save, busy, error } = useChange();
    const [mobile, setMobile] = useState(stored);
    if (!stored && !channels.includes("sms") && !channels.includes("voice")) return null;

    return (
        <form
            className="form"
            onSubmit={(event) => {
                event.preventDefault();
                save({ mobile: mobile || null });
            }}
        >
            <Field
                label={t("alerts.mobile")}
                hint={t("alerts.mobileHint")}
                type="tel"
                autoComplete="tel"
                value={mobile}
                onChange={(event) => setMobile(event.target.value)}
            />
            {error && <ErrorText text={error} />}
            {mobile !== stored && (
                <div>
                    <Button type="submit" variant="primary" disabled={busy}>
                        {t("alerts.save")}
                    </Button>
                </div>
            )}
        </form>
    );
}

export function Deputy({ current }: { current: Contact["deputy"] }) {
    const t = useTranslation();
    const { save, error } = useChange();
    return (
        <section>
            <p className="hint">{t("alerts.deputyHint")}</p>
            <div className="row wrap">
                {current && <PersonName id={current} />}
                <PersonButton label={t("alerts.chooseDeputy")} onChoose={({ user_id }) => save({ deputy: user_id })} />
                {current && (
                    <Button variant="plain" onClick={() => save({ deputy: null })}>
                        {t("alerts.remove")}
                    </Button>
                )}
            </div>
            {error && <ErrorText text={error} />}
        </section>
    );
}

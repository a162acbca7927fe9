/** Asks whether a service works without the Internet if its address does not tell, and lets administrators correct the rest. */
import { locateService, type Service } from "../../../client/admin/operation.ts";
import { Segmented } from "../../../design/Segmented.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { providerName } from "../../parts/alertLabels.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";

const QUESTIONS: Record<Service["kind"], TranslationKey> = {
    push: "adminReadiness.askPush",
    email: "adminReadiness.askMail",
    sms: "adminReadiness.askSms",
    voice: "adminReadiness.askVoice",
    provider: "adminReadiness.askSignIn",
    directory: "adminReadiness.askSignIn",
    name: "adminReadiness.askName",
};

export function ServiceLocations({ services, onDone }: { services: Service[]; onDone: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const ask = ({ id, kind, name, inside }: Service) => (
        <div key={id} className="row wrap sm" data-service={id}>
            <span className="grow">{t(QUESTIONS[kind], { name: providerName(t, name) })}</span>
            <Segmented
                label={t(QUESTIONS[kind], { name: providerName(t, name) })}
                value={String(inside)}
                options={[
                    { value: "true", label: t("adminReadiness.yes") },
                    { value: "false", label: t("adminReadiness.no") },
                ]}
                onChange={(answer) =>
                    void action.run(() => locateService(client, { id, inside: answer === "true" })).then(onDone)
                }
            />
        </div>
    );
    const known = services.filter(({ inside }) => inside !== null);
    return (
        <>
            {services.filter(({ inside }) => inside === null).map(ask)}
            {known.length > 0 && (
                <details>
                    <summary>{t("adminReadiness.assumptions")}</summary>
                    {known.map(ask)}
                </details>
            )}
            {action.error && <ErrorLine error={action.error} />}
        </>
    );
}

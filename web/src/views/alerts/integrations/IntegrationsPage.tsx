/** The systems that raise alerts, and those that are notified of them. */
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";
import { MailIntake } from "./MailIntake.tsx";
import { Sources } from "./Sources.tsx";
import { Webhooks } from "./Webhooks.tsx";

const REFRESH_MS = 5_000;

export default function IntegrationsPage() {
    const t = useTranslation();
    const mail = useServerData(alertsApiOf, ["mail intake"], (api) => api.mailIntake(), REFRESH_MS).value;
    return (
        <Page title={t("alerts.integrations")}>
            <Sources listen={mail?.settings?.listen} />
            {mail && <MailIntake status={mail} />}
            <Webhooks />
        </Page>
    );
}

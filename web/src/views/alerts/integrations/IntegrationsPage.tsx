/** The systems that raise alerts, and those that are notified of them. */
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { Sources } from "./Sources.tsx";
import { Webhooks } from "./Webhooks.tsx";

export default function IntegrationsPage() {
    const t = useTranslation();
    return (
        <Page title={t("alerts.integrations")}>
            <Sources />
            <Webhooks />
        </Page>
    );
}

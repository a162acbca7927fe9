/** The systems that raise alerts, and those that are notified of them. */
import { useTranslation } from "../../useTranslation.ts";
import { AlertPage } from "../AlertPage.tsx";
import { Sources } from "./Sources.tsx";
import { Webhooks } from "./Webhooks.tsx";

export default function IntegrationsPage() {
    const t = useTranslation();
    return (
        <AlertPage title={t("alerts.integrations")}>
            <Sources />
            <Webhooks />
        </AlertPage>
    );
}

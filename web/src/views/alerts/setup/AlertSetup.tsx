/** The pages that set up alerts, which the administration shows. */
import { Page } from "../../parts/Page.tsx";
import { useTranslation } from "../../useTranslation.ts";
import IntegrationsPage from "../integrations/IntegrationsPage.tsx";
import PhoneSystemPage from "../ringing/PhoneSystemPage.tsx";
import PlacesPage from "../ringing/PlacesPage.tsx";
import { CapSources } from "../warnings/CapSources.tsx";
import { ChannelsPage } from "./ChannelsPage.tsx";
import { RolesPage } from "./RolesPage.tsx";
import "../alertCard.css";
import "../alerts.css";

export default function AlertSetup({ section }: { section: string }) {
    const t = useTranslation();
    switch (section) {
        case "channels":
            return <ChannelsPage />;
        case "phone-system":
            return <PhoneSystemPage />;
        case "places":
            return <PlacesPage />;
        case "integrations":
            return <IntegrationsPage />;
        case "warnings":
            return (
                <Page title={t("alerts.warnings")}>
                    <CapSources />
                </Page>
            );
        default:
            return <RolesPage />;
    }
}

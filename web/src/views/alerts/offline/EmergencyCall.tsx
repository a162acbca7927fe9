/** The organisation's emergency number, as a button. */
import { Phone } from "lucide-react";
import { useStore } from "../../../design/useStore.ts";
import { phoneUrl } from "../../../model/organisation.ts";
import { organisation } from "../../shell/organisationStore.ts";
import { useTranslation } from "../../useTranslation.ts";

export function EmergencyCall() {
    const t = useTranslation();
    const { emergencyPhone } = useStore(organisation);
    if (!emergencyPhone) return null;

    return (
        <a className="btn pri al-call" href={phoneUrl(emergencyPhone)}>
            <Phone className="i" aria-hidden="true" />
            {t("folder.call", { number: emergencyPhone })}
        </a>
    );
}

/** The rotas in which a person is on duty now, for their card. */
import { useTranslation } from "../../useTranslation.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import { logged } from "../../../model/failureLog.ts";

export default function DutyTags({ userId }: { userId: string }) {
    const t = useTranslation();
    // Other servers have no rotas, which is no reason to ask again.
    const { value } = useServerData(alertsApiOf, "rotas", (api) => api.rotas().catch(logged("DutyTags", null)));
    return value?.rotas
        .filter((duty) => duty.people.some((person) => person.user_id === userId))
        .map((duty) => (
            <p key={duty.id}>
                <span className="tag ok">{t("alerts.onDutyIn", { name: duty.name })}</span>
            </p>
        ));
}

/** The rotas in which a person is on duty now, for their card. */
import { useTranslation } from "../../useTranslation.ts";
import { useRotas } from "../../data/alertQueries.ts";
import { WriteButton } from "./WriteButton.tsx";

export default function DutyTags({ userId }: { userId: string }) {
    const t = useTranslation();
    const { value } = useRotas();
    return value?.rotas
        .filter((duty) => duty.people.some((person) => person.user_id === userId))
        .map((duty) => (
            <div key={duty.id} className="row wrap">
                <span className="tag ok">{t("alerts.onDutyIn", { name: duty.name })}</span>
                {duty.has_chats && <WriteButton rota={duty.id} label={t("alerts.writeToDuty")} />}
            </div>
        ));
}

/** A template as a large button. */
import { Plus } from "lucide-react";
import type { Plan } from "../../../client/alerts/api.ts";
import { Link } from "../../Link.tsx";
import { Blanks } from "../../parts/Blanks.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { SeverityIcon } from "../AlertCard.tsx";

/** Followed by the id of a rota: an alert without a template, to those on duty. */
export const ON_DUTY_PREFIX = "on-duty.";
/** Stands for an empty form in addresses. No template can have this id. */
export const BLANK_ID = "_blank";

export function TemplateTile({
    section,
    id,
    plan,
    digit,
}: {
    section: string;
    id: string;
    plan?: Plan;
    digit?: number;
}) {
    const t = useTranslation();
    return (
        <Link to={{ page: "alerts", section, item: id }} className="card al-tile">
            {plan ? (
                <SeverityIcon of={{ severity: plan.severity, drill: false }} />
            ) : (
                <span className="sev neutral">
                    <Plus className="i" aria-hidden="true" />
                </span>
            )}
            <b className="grow" dir="auto">
                {plan ? <Blanks of={plan.title} /> : t("alerts.fromScratch")}
            </b>
            {digit && <kbd>{digit}</kbd>}
        </Link>
    );
}

/** Turns an alert into a check-in, whose answers are fixed. */
import type { Plan } from "../../../client/alerts/api.ts";
import { useTranslation } from "../../useTranslation.ts";
import { Checkbox } from "../../parts/controls.tsx";

export function CheckInChoice({ plan, onChange }: { plan: Plan; onChange: (plan: Plan) => void }) {
    const t = useTranslation();
    const answers = [t("alerts.safe"), t("alerts.needHelp"), t("alerts.notThere")];
    const set = (on: boolean) =>
        onChange({
            ...plan,
            check_in: on,
            needed: null,
            answers: on ? answers : [t("alerts.coming"), t("alerts.notComing")],
            steps: plan.steps.map((step) => ({ ...step, deputies: false })),
        });
    return (
        <>
            <Checkbox label={t("alerts.checkIn")} checked={!!plan.check_in} onChange={set} />
            {plan.check_in && <b>{plan.answers.join(" · ")}</b>}
            {plan.check_in && <p className="hint">{t("alerts.checkInHint")}</p>}
        </>
    );
}

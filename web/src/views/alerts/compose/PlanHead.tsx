/** How an alert that has not been sent would look. */
import type { Plan } from "../../../client/alerts/api.ts";
import { Blanks } from "../../parts/Blanks.tsx";
import { AlertHead } from "../AlertCard.tsx";

/** `blanks` are the names of those that the sender has to fill in. */
export function PlanHead({ plan, blanks, drill = false }: { plan: Plan; blanks: string[]; drill?: boolean }) {
    const marked = (text: string) => text && <Blanks of={text} only={blanks} />;
    return <AlertHead of={{ ...plan, title: marked(plan.title || "…"), text: marked(plan.text), drill }} />;
}

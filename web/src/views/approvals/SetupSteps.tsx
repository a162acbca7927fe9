/** The steps to the first formal policy, for those who can take them. */
import { currentDocuments, type Schemas } from "../../client/approvals/statements.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { useApprovals } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

export function SetupSteps({ setup }: { setup: Schemas["Setup"] }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const { list, policies } = currentDocuments(setup);
    const isShown = setup.can_propose_officers && policies.length === 0;
    const keys =
        useServerData(alertsApiOf, ["keys of the approval setup", isShown], async () =>
            isShown ? approvals.keys() : [],
        ).value ?? [];
    if (!isShown) return null;
    // A policy needs a requester and an approver.
    const hasKeys = keys.filter(({ confirmation }) => confirmation).length >= 2;
    const steps = [
        ["officers", "approvals.stepOfficers", list !== null],
        ["keys", "approvals.stepKeys", hasKeys],
        ["policies", "approvals.stepPolicy", false],
    ] as const;
    const current = steps.find(([, , isDone]) => !isDone)?.[0];
    return (
        <section className="card al-box al-narrow">
            <h2>{t("approvals.steps")}</h2>
            <ol className="ap-steps">
                {steps.map(([section, text, isDone]) => (
                    <li key={section} aria-current={section === current ? "step" : undefined}>
                        {section === current ? <Link to={{ page: "approvals", section }}>{t(text)}</Link> : t(text)}{" "}
                        {isDone && <span className="tag ok">{t("approvals.stepDone")}</span>}
                    </li>
                ))}
            </ol>
        </section>
    );
}

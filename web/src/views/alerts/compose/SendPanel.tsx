/** How an alert will arrive, and the buttons that send it. A drill has another colour, button and question. */
import { useRef, useState } from "react";
import type { Schemas, Plan, AlertsApi } from "../../../client/alerts/api.ts";
import { firstAudience } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { toasts } from "../../../design/Toasts.tsx";
import { ErrorText } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { SitesLeftOut } from "../SiteGaps.tsx";
import { HoldButton } from "./HoldButton.tsx";
import { PlanHead } from "./PlanHead.tsx";
import { Reach } from "./Reach.tsx";
import { FormDialog } from "../../parts/controls.tsx";
import { useAlertAction } from "../../data/useAlerts.ts";
import { useIsOutage } from "../useOutage.ts";
import { useAudiencePreview } from "../../data/alertQueries.ts";
import { languageNames } from "../../parts/alertLabels.ts";

type Request = Omit<Schemas["NewAlert"], "transaction_id">;

/** Sends alerts. Another attempt with the same content has the same transaction id, so nobody is alerted twice. */
function useSender(): (api: AlertsApi, request: Request) => Promise<string> {
    const unconfirmed = useRef(new Map<string, string>()).current;
    return async (api, request) => {
        const key = JSON.stringify(request);
        const transaction = unconfirmed.get(key) ?? crypto.randomUUID();
        unconfirmed.set(key, transaction);
        const { id } = await api.raise({ ...request, transaction_id: transaction });
        unconfirmed.delete(key);
        return id;
    };
}

interface Props {
    plan: Plan;
    /** The names of the template's blanks. */
    blanks: string[];
    /** The languages whose translation is not sent. */
    leftOut: string[];
    request: Request;
    validate: () => boolean;
}

/** What goes out in addition to the preview, and what does not. */
function Consequences({ plan, leftOut }: Pick<Props, "plan" | "leftOut">) {
    const t = useTranslation();
    const language = useLanguage();
    const translated = plan.translations?.map((one) => one.language) ?? [];

    return (
        <>
            {translated.length > 0 && (
                <p className="hint">{t("alerts.alsoIn", { languages: languageNames(translated, language) })}</p>
            )}
            {leftOut.length > 0 && (
                <p className="al-note urgent" role="status">
                    {t("alerts.translationsLeftOut", { languages: languageNames(leftOut, language) })}
                </p>
            )}
            <SitesLeftOut steps={plan.steps} />
            {plan.conference && <p className="hint">{t("alerts.conferenceHint")}</p>}
            {plan.incident && <p className="hint">{t("alerts.alsoIncident")}</p>}
        </>
    );
}

export function SendPanel({ plan, blanks, leftOut, request, validate }: Props) {
    const t = useTranslation();
    const action = useAlertAction();
    const isOutage = useIsOutage();
    const raise = useSender();
    const [drill, setDrill] = useState(false);
    const [confirming, setConfirming] = useState(false);
    const audience = firstAudience(plan, request.template);
    const preview = useAudiencePreview(audience);
    const count = preview.value?.recipients ?? 0;
    const critical = plan.severity === "critical" && !drill;
    const send = async (api: AlertsApi) =>
        router.go({ page: "alerts", section: "board", item: await raise(api, { ...request, drill }) }, "replace");
    const test = (api: AlertsApi) =>
        raise(api, { ...request, only_me: true }).then(() => toasts.show({ title: t("alerts.testSent") }));
    const confirm = (): void => setConfirming(validate());
    // A site that cannot be reached now receives the alert later.
    const hasCutSite = preview.value?.sites.some(({ problem }) => problem === "unreachable");
    const disabled = action.busy || (count === 0 && !hasCutSite);
    const label = t(drill ? "alerts.sendDrill" : "alerts.send", { count });
    const head = <PlanHead plan={plan} blanks={blanks} drill={drill} />;
    const lockdown = preview.value?.during_lockdown && !plan.silent && (
        <p className="al-note critical" role="alert">
            {t("alerts.duringLockdown")}
        </p>
    );
    return (
        <div className="al-form al-send">
            <div className="card al-card">
                {head}
                <ol className="al-answers sm">
                    {[...plan.answers.entries()].map(([at, answer]) => (
                        <li key={at}>
                            <kbd>{at + 1}</kbd> {answer}
                        </li>
                    ))}
                </ol>
            </div>
            <Reach preview={preview} isSilent={plan.silent} />
            <Consequences plan={plan} leftOut={leftOut} />
            {lockdown}
            {isOutage && <p className="al-note offline">{t("alerts.outageSend")}</p>}
            <Switch label={t("alerts.drill")} hint={t("alerts.drillHint")} checked={drill} onChange={setDrill} />
            {action.error && <ErrorText text={`${t("alerts.sendFailed")} ${action.error}`} />}
            {critical ? (
                <HoldButton
                    variant="critical"
                    size="big"
                    disabled={disabled}
                    onHold={() => validate() && action.run(send)}
                    onPress={confirm}
                >
                    {t("alerts.hold", { count })}
                </HoldButton>
            ) : (
                <Button
                    variant={drill ? "default" : "primary"}
                    className={drill ? "drill" : ""}
                    size="big"
                    disabled={disabled}
                    onClick={confirm}
                >
                    {label}
                </Button>
            )}
            <Button disabled={disabled} onClick={() => validate() && action.run(test)}>
                {t("alerts.testWithMe")}
            </Button>
            <p className="hint">{t("alerts.notEncrypted")}</p>
            {confirming && (
                <FormDialog
                    title={t(drill ? "alerts.confirmDrill" : "alerts.confirmReal")}
                    label={label}
                    critical={critical}
                    submit={send}
                    onClose={() => setConfirming(false)}
                >
                    {head}
                    <Consequences plan={plan} leftOut={leftOut} />
                    {lockdown}
                </FormDialog>
            )}
        </div>
    );
}

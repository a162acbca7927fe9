/** Templates, with their editor and examples to start from. */
import { useState } from "react";
import type { Plan, AlertsApi } from "../../../client/alerts/api.ts";
import { blanksOf, firstAudience, defaultSteps, unusedId } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ScriptId } from "../ScriptId.tsx";
import { Blanks } from "../../parts/Blanks.tsx";
import { Page } from "../../parts/Page.tsx";
import { useEmptyPlan, PlanFields } from "../compose/PlanFields.tsx";
import { PlanHead } from "../compose/PlanHead.tsx";
import { Reach } from "../compose/Reach.tsx";
import { BLANK_ID, TemplateTile } from "../compose/TemplateTile.tsx";
import { FormDialog } from "../../parts/controls.tsx";
import { useInbox, useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useAudiencePreview, useChoices, useTemplates } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { finishedPlan, lostLanguages, type Draft } from "../../../client/alerts/translations.ts";
import { languageNames } from "../../parts/alertLabels.ts";
import { TemplateGaps, hasGap } from "../../parts/TemplateGaps.tsx";

const EXAMPLES = [
    ["critical", "alerts.exampleCodeTeam", "alerts.exampleCodeTeamText"],
    ["critical", "alerts.exampleCasualties", "alerts.exampleCasualtiesText"],
    ["urgent", "alerts.exampleCrisis", "alerts.exampleCrisisText"],
    ["urgent", "alerts.exampleStorm", "alerts.exampleStormText"],
] as const;

/** A server that was set up with an earlier version lacks this template. */
const NEWEST_STANDARD = "lockdown-";

function useExamples(empty: Plan): { id: string; plan: Plan }[] {
    const t = useTranslation();
    const channels = useInbox()?.channels ?? [];
    const blanks = { place: `{${t("alerts.place")}}` };
    return EXAMPLES.map(([severity, title, text], index) => ({
        id: `${BLANK_ID}${index}`,
        plan: {
            ...empty,
            severity,
            title: t(title, blanks),
            text: t(text, blanks),
            steps: defaultSteps(severity, [], channels),
        },
    }));
}

export function TemplatesPage({ id }: { id?: string }) {
    const t = useTranslation();
    const empty = useEmptyPlan();
    const examples = useExamples(empty);
    const { value, error, load } = useTemplates();
    const stored = value?.templates.find((template) => template.id === id);
    const initial = (stored ?? examples.find((example) => example.id === id))?.plan ?? empty;
    const tile = (of: { id: string; plan: Plan }) => (
        <TemplateTile key={of.id} section="templates" id={of.id} plan={of.plan} />
    );
    return (
        <Page title={t("alerts.templates")} subtitle={stored && <ScriptId id={stored.id} />}>
            <ErrorLine error={error} />
            {(!id || stored) && <Gaps id={id} />}
            {value && id && <TemplateEditor id={stored?.id} initial={initial} />}
            {value && !id && (
                <>
                    <div className="al-tiles">
                        {value.templates.map(tile)}
                        <TemplateTile section="templates" id={BLANK_ID} />
                    </div>
                    {!value.templates.some((template) => template.id.startsWith(NEWEST_STANDARD)) && (
                        <AddStandard onDone={load} />
                    )}
                    <h2>{t("alerts.examples")}</h2>
                    <div className="al-tiles">{examples.map(tile)}</div>
                </>
            )}
        </Page>
    );
}

function AddStandard({ onDone }: { onDone: () => Promise<void> }) {
    const t = useTranslation();
    const language = useLanguage();
    const action = useAlertAction();

    return (
        <div>
            <Button
                busy={action.busy}
                onClick={() => action.run((api) => api.addStandardTemplates(language).then(onDone))}
            >
                {t("alerts.addStandard")}
            </Button>
            {action.error && <ErrorText text={action.error} />}
        </div>
    );
}

/** Those of one template as it is stored, or of all. */
function Gaps({ id }: { id?: string }) {
    const { value } = useServerData(alertsApiOf, ["readiness"], (api) => api.readiness());
    const runs = value?.template_runs?.filter((run) => hasGap(run) && (!id || run.id === id));
    return (
        !!runs?.length && (
            <div className="al-note urgent al-form">
                <TemplateGaps runs={runs} />
            </div>
        )
    );
}

const showList = (): void => router.go({ page: "alerts", section: "templates" }, "replace");

function TemplateEditor({ id, initial }: { id?: string; initial: Plan }) {
    const t = useTranslation();
    const action = useAlertAction();
    const language = useLanguage();
    const [plan, setPlan] = useState<Draft>(initial);
    const unfinished = languageNames(lostLanguages(plan, finishedPlan(plan)), language);
    const [deleting, setDeleting] = useState(false);
    const choices = useChoices().value;
    const audience = firstAudience(plan, id);
    const preview = useAudiencePreview(audience);
    const save = async (api: AlertsApi): Promise<void> => {
        const target = id ?? unusedId(plan.title, (await api.templates()).templates, "template");
        await api.saveTemplate(target, finishedPlan(plan));
        showList();
    };
    return (
        <form
            className="al-compose"
            onSubmit={(event) => {
                event.preventDefault();
                action.run(save);
            }}
        >
            <div>
                <PlanFields plan={plan} highest="critical" choices={choices} onChange={setPlan} />
            </div>
            <div className="al-form al-send">
                <PlanHead plan={plan} blanks={blanksOf(plan)} />
                <p className="hint">{t("alerts.blanksHint", { example: `{${t("alerts.place")}}` })}</p>
                {audience.audience.length === 0 ? (
                    <p className="al-note info">{t("alerts.needsRecipients")}</p>
                ) : (
                    <Reach preview={preview} isSilent={plan.silent} />
                )}
                {unfinished && (
                    <p className="al-note urgent">{t("alerts.checkTranslations", { languages: unfinished })}</p>
                )}
                {action.error && <ErrorText text={action.error} />}
                <Button
                    type="submit"
                    variant="primary"
                    size="big"
                    disabled={action.busy || !!unfinished || audience.audience.length === 0}
                >
                    {t("alerts.save")}
                </Button>
                {id && (
                    <Button variant="outline-critical" onClick={() => setDeleting(true)}>
                        {t("alerts.deleteTemplate")}
                    </Button>
                )}
                {id && deleting && (
                    <FormDialog
                        title={t("alerts.deleteTemplate")}
                        label={t("alerts.deleteTemplate")}
                        critical
                        submit={(api) => api.deleteTemplate(id).then(showList)}
                        onClose={() => setDeleting(false)}
                    >
                        <b>
                            <Blanks of={initial.title} />
                        </b>
                    </FormDialog>
                )}
            </div>
        </form>
    );
}

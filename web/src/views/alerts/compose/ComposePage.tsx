/** Sending an alert. Templates come first: under stress, people choose and do not write. */
import { useEffect, useRef, useState } from "react";
import type { CopiedSite, Severity, Template } from "../../../client/alerts/api.ts";
import { blanksOf } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { EmptyState } from "../../../design/Empty.tsx";
import { Field } from "../../../design/Field.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { router } from "../../router.ts";
import { isTextField } from "../../shell/useKeyboardShortcuts.ts";
import { useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { useCopiedSites } from "../../data/useCopiedSites.ts";
import { CopiedSection } from "../CopiedSection.tsx";
import { StepList } from "../StepList.tsx";
import { AudienceField } from "./AudienceField.tsx";
import { useEmptyPlan, Question, PlanFields } from "./PlanFields.tsx";
import { SendPanel } from "./SendPanel.tsx";
import { BLANK_ID, ON_DUTY_PREFIX, TemplateTile } from "./TemplateTile.tsx";
import { PersonName } from "../../parts/controls.tsx";
import { useInbox } from "../../data/useAlerts.ts";
import { useChoices, useTemplates } from "../../data/alertQueries.ts";
import { finishedPlan, lostLanguages, type Draft } from "../../../client/alerts/translations.ts";

export function ComposePage({ id }: { id?: string }) {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const { value, error } = useTemplates();
    const templates = value?.templates.filter((template) => template.can_send);
    const template = templates?.find((one) => one.id === id);
    const rota = id?.startsWith(ON_DUTY_PREFIX) ? id.slice(ON_DUTY_PREFIX.length) : undefined;
    const highest = roles?.templates.length === 0 ? roles.sender : null;
    const others = useCopiedSites().filter((site) => site.templates.length > 0);
    const copied = others.flatMap((site) => site.templates.filter((one) => copiedId(site, one) === id))[0];
    return (
        <Page title={t("alerts.new")}>
            {!value && <ErrorLine error={error} />}
            {template || ((id === BLANK_ID || rota || copied) && highest) ? (
                <ComposeForm
                    template={template ?? copied}
                    isCopied={!template && !!copied}
                    rota={rota}
                    highest={highest}
                />
            ) : (
                templates && (
                    <>
                        <TemplateChoice templates={templates} canWrite={highest !== null} />
                        {others.map((site) => (
                            <CopiedSection key={site.server} site={site}>
                                {site.templates.map((one) => (
                                    <TemplateTile key={one.id} section="new" id={copiedId(site, one)} plan={one.plan} />
                                ))}
                            </CopiedSection>
                        ))}
                    </>
                )
            )}
        </Page>
    );
}

/** Stands for a template of another site in addresses. No template of this site can have such an id. */
const copiedId = (site: CopiedSite, template: { id: string }): string => `${template.id}@${site.server}`;

function TemplateChoice({ templates, canWrite }: { templates: Template[]; canWrite: boolean }) {
    const t = useTranslation();
    useEffect(() => {
        const press = (event: globalThis.KeyboardEvent): void => {
            const template = templates[Number(event.key) - 1];
            if (!template || event.altKey || event.ctrlKey || event.metaKey || isTextField(event.target)) return;
            event.preventDefault();
            router.go({ page: "alerts", section: "new", item: template.id });
        };
        addEventListener("keydown", press);
        return () => removeEventListener("keydown", press);
    }, [templates]);
    if (templates.length === 0 && !canWrite) return <EmptyState title={t("alerts.noTemplates")} />;
    return (
        <div className="al-tiles">
            {templates.map(({ id, plan }, index) => (
                <TemplateTile key={id} section="new" id={id} plan={plan} digit={index < 9 ? index + 1 : undefined} />
            ))}
            {canWrite && <TemplateTile section="new" id={BLANK_ID} />}
        </div>
    );
}

interface FormProps {
    template?: Pick<Template, "id" | "plan">;
    /** A template of another site is sent as an alert of the user's own. */
    isCopied: boolean;
    rota?: string;
    /** The highest severity of alerts that the user can write; null if templates cannot be changed. */
    highest: Severity | null;
}

function ComposeForm({ template, isCopied, rota, highest }: FormProps) {
    const t = useTranslation();
    const form = useRef<HTMLFormElement>(null);
    const empty = useEmptyPlan(rota ? [{ kind: "on_call", id: rota }] : []);
    const choices = useChoices().value;
    const [edited, setEdited] = useState<Draft | null>(template ? null : empty);
    const [values, setValues] = useState<ReadonlyMap<string, string>>(new Map());
    useEffect(() => form.current?.querySelector<HTMLElement>("input[required]")?.focus(), []);
    const source = edited ?? template?.plan ?? empty;
    const blanks = template ? blanksOf(source) : [];
    const plan = finishedPlan(source, values);
    const content = edited || isCopied ? { plan } : { values: Object.fromEntries(values) };
    // A check-in can raise critical alerts, so other senders can send its template only unchanged.
    const canAdjust = source.check_in ? highest === "critical" : highest !== null;
    return (
        <div className="al-compose">
            <form ref={form} onSubmit={(event) => event.preventDefault()}>
                {blanks.length > 0 && (
                    <Question label={t("alerts.fillIn")}>
                        {blanks.map((name) => (
                            <Field
                                key={name}
                                label={name}
                                required
                                pattern=".*\S.*"
                                maxLength={200}
                                value={values.get(name) ?? ""}
                                onChange={(event) => setValues(new Map(values).set(name, event.target.value))}
                            />
                        ))}
                    </Question>
                )}
                {edited && highest ? (
                    <PlanFields
                        plan={edited}
                        template={template?.plan}
                        highest={highest}
                        choices={choices}
                        onChange={setEdited}
                    />
                ) : (
                    <>
                        <Question label={t("alerts.toWhom")}>
                            <AudienceField audience={plan.steps[0]!.audience} choices={choices} />
                        </Question>
                        <Question label={t("alerts.ifNoAnswer")}>
                            <StepList
                                steps={plan.steps}
                                officer={
                                    plan.duty_officer ? <PersonName id={plan.duty_officer} /> : t("alerts.theSender")
                                }
                            />
                            {canAdjust && (
                                <Button variant="plain" className="flush" onClick={() => setEdited(source)}>
                                    {t("alerts.adjust")}
                                </Button>
                            )}
                        </Question>
                    </>
                )}
            </form>
            <SendPanel
                plan={plan}
                blanks={blanks}
                leftOut={lostLanguages(source, plan)}
                request={{ template: isCopied ? undefined : template?.id, ...content }}
                validate={() => form.current?.reportValidity() ?? false}
            />
        </div>
    );
}

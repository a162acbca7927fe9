/** The authorities whose warnings are received, and their settings. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { unusedId, listedTitle } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { SecretField } from "../../parts/SecretField.tsx";
import { Checkbox, ConfirmButton, DurationSelect, FormDialog, Select } from "../../parts/controls.tsx";
import { TemplateName } from "../TemplateName.tsx";
import { TextArea } from "../../parts/TextArea.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { CAP_SEVERITY_LABELS } from "./labels.ts";
import { useTemplates } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";

type Source = Schemas["CapSource"];

const REFRESH_MS = 5_000;
const NEW: Source = { name: "", template: "", feed_url: null, poll_seconds: 60, areas: [], automatic_from: null };
const SEVERITIES = Object.keys(CAP_SEVERITY_LABELS) as Schemas["CapSeverity"][];

export function CapSources() {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const { value, error } = useServerData(alertsApiOf, ["warning sources"], (api) => api.capSources(), REFRESH_MS);
    const [editing, setEditing] = useState<{ id?: string; initial: Source } | null>(null);
    const [address, setAddress] = useState("");
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("onCall.sources")}</h2>
                {roles?.planner && roles.sender && (
                    <Button onClick={() => setEditing({ initial: NEW })}>{t("onCall.newSource")}</Button>
                )}
            </div>
            <p className="hint">{t("incidents.sourcesHint")}</p>
            <ErrorLine error={error} />
            {address && (
                <div className="al-note info al-form">
                    <b role="status">{t("onCall.shownOnce")}</b>
                    <SecretField label={t("onCall.sourceAddress")} value={address} />
                </div>
            )}
            {value?.sources.map(({ id, source, error: reason, can_edit }) => (
                <div
                    key={id}
                    className={`al-note al-form ${reason ? "critical" : "offline"}`}
                    role="group"
                    aria-label={source.name}
                >
                    <b>{source.name}</b>
                    <dl className="kv">
                        <dt>{t("onCall.template")}</dt>
                        <dd>
                            <TemplateName id={source.template} />
                        </dd>
                        <dt>{t("incidents.automatic")}</dt>
                        <dd>
                            {t(source.automatic_from ? CAP_SEVERITY_LABELS[source.automatic_from] : "incidents.never")}
                        </dd>
                    </dl>
                    {reason && <p>{t("incidents.feedFails", { reason })}</p>}
                    {can_edit && (
                        <div className="row wrap">
                            <Button size="small" onClick={() => setEditing({ id, initial: source })}>
                                {t("onCall.edit")}
                            </Button>
                            <ConfirmButton label={t("onCall.delete")} submit={(api) => api.deleteCapSource(id)}>
                                <b>{source.name}</b>
                            </ConfirmButton>
                        </div>
                    )}
                </div>
            ))}
            {editing && <SourceDialog {...editing} onAddress={setAddress} onClose={() => setEditing(null)} />}
        </div>
    );
}

interface Props {
    id?: string;
    initial: Source;
    onAddress: (address: string) => void;
    onClose: () => void;
}

function SourceDialog({ id, initial, onAddress, onClose }: Props) {
    const t = useTranslation();
    const [source, setSource] = useState(initial);
    const [renew, setRenew] = useState(!id);
    const templates = useTemplates().value?.templates.filter((one) => one.can_send);
    const template = source.template || (templates?.[0]?.id ?? "");
    const set = (part: Partial<Source>) => setSource({ ...source, ...part });
    const save = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(source.name, (await api.capSources()).sources, "source");
        const areas = source.areas.map((area) => area.trim()).filter(Boolean);
        const { token } = await api.saveCapSource(saved, { ...source, template, areas }, renew);
        if (token)
            onAddress(`${location.origin}/_alphorn/v1/alerts/cap/sources/${saved}/messages?access_token=${token}`);
    };
    return (
        <FormDialog
            title={initial.name || t("onCall.newSource")}
            label={t("alerts.save")}
            disabled={!template}
            submit={save}
            onClose={onClose}
        >
            <Field
                label={t("onCall.name")}
                required
                maxLength={60}
                value={source.name}
                onChange={(event) => set({ name: event.target.value })}
            />
            <Select
                label={t("onCall.template")}
                value={template}
                options={templates?.map((one) => [one.id, listedTitle(one.plan)] as const) ?? []}
                onChange={(chosen) => set({ template: chosen })}
            />
            <p className="hint">{t(templates?.length === 0 ? "alerts.noTemplates" : "incidents.sourceTemplateHint")}</p>
            <ReceptionFields source={source} set={set} />
            {id && <Checkbox label={t("onCall.renewToken")} checked={renew} onChange={setRenew} />}
        </FormDialog>
    );
}

function ReceptionFields({ source, set }: { source: Source; set: (part: Partial<Source>) => void }) {
    const t = useTranslation();
    return (
        <>
            <Field
                label={t("incidents.feed")}
                type="url"
                maxLength={1_000}
                value={source.feed_url ?? ""}
                onChange={(event) => set({ feed_url: event.target.value || null })}
            />
            {source.feed_url && (
                <DurationSelect
                    label={t("incidents.poll")}
                    value={source.poll_seconds}
                    usual={[30, 60, 300, 900]}
                    onChange={(seconds) => set({ poll_seconds: seconds })}
                />
            )}
            <TextArea
                label={t("incidents.areas")}
                optional
                value={source.areas.join("\n")}
                onChange={(text) => set({ areas: text.split("\n") })}
            />
            <Select
                label={t("incidents.automatic")}
                value={source.automatic_from ?? null}
                options={[
                    [null, t("incidents.never")],
                    ...SEVERITIES.map((one) => [one, t(CAP_SEVERITY_LABELS[one])] as const),
                ]}
                onChange={(severity) => set({ automatic_from: severity })}
            />
        </>
    );
}

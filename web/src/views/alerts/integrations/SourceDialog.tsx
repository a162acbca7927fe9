/** The settings of a source. */
import { useState } from "react";
import type { AlertsApi, Schemas, Target } from "../../../client/alerts/api.ts";
import { unusedId, listedTitle } from "../../../client/alerts/plans.ts";
import { Field } from "../../../design/Field.tsx";
import { SYSTEMS, systemName, type IssuedToken } from "./SourceSetup.tsx";
import { useClient } from "../../ClientContext.ts";
import { AudienceField } from "../compose/AudienceField.tsx";
import { useEmptyPlan } from "../compose/PlanFields.tsx";
import { Blanks } from "../../parts/Blanks.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Checkbox, DurationSelect, FormDialog, Select } from "../../parts/controls.tsx";
import { useInbox } from "../../data/useAlerts.ts";
import { useChoices, useTemplates } from "../../data/alertQueries.ts";

type Source = Schemas["Source"];
type Format = Source["format"];

const MAPPING_FIELDS = [
    ["title", "onCall.mapTitle", "/event/name"],
    ["text", "onCall.mapText", "/event/details"],
    ["key", "onCall.mapKey", "/event/id"],
    ["status", "onCall.mapStatus", "/state"],
    ["resolved", "onCall.mapResolved", "ok"],
] as const;

const NO_MAPPING = { title: "", text: "", key: "", status: "", resolved: "" };
const NEW: Source = {
    name: "",
    template: "",
    format: "alertmanager",
    mapping: null,
    heartbeat_seconds: null,
    repeat_seconds: 3_600,
};
const HEARTBEAT_SECONDS = 300;

interface Props {
    id?: string;
    initial?: Source;
    onToken: (issued: IssuedToken) => void;
    onClose: () => void;
}

export function SourceDialog({ id, initial = NEW, onToken, onClose }: Props) {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const [audience, setAudience] = useState<Target[]>([{ kind: "person", id: useClient().session.userId }]);
    const own = useEmptyPlan(audience);
    const [source, setSource] = useState(initial);
    const [renew, setRenew] = useState(!id);
    const canWrite = roles?.templates.length === 0;
    const needsHeartbeat = source.format === "heartbeat" || source.format === "watcher";
    const heartbeat = source.heartbeat_seconds ?? (needsHeartbeat ? HEARTBEAT_SECONDS : null);
    const mapping = source.format === "json" ? (source.mapping ?? NO_MAPPING) : null;
    const formats = (Object.keys(SYSTEMS) as Format[]).filter((format) => roles?.officer || format !== "watcher");
    const set = (part: Partial<Source>) => setSource({ ...source, ...part });
    const save = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(source.name, (await api.sources()).sources, "source");
        const template = source.template || unusedId(source.name, (await api.templates()).templates, "template");
        if (!source.template) {
            await api.saveTemplate(template, { ...own, title: source.name });
            set({ template });
        }
        const { token, mailbox } = await api.saveSource(
            saved,
            { ...source, template, mapping, heartbeat_seconds: heartbeat },
            renew,
        );
        if (token) onToken({ id: saved, token, mailbox });
    };
    return (
        <FormDialog
            title={initial.name || t("onCall.newSource")}
            label={t("alerts.save")}
            disabled={!source.template && (!canWrite || audience.length === 0)}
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
                label={t("onCall.format")}
                value={source.format}
                options={formats.map((format) => [format, systemName(t, format)] as const)}
                onChange={(format) => set({ format })}
            />
            {mapping && <MappingFields mapping={mapping} onChange={(changed) => set({ mapping: changed })} />}
            <TemplateField
                id={source.template}
                audience={canWrite ? audience : null}
                onChange={(template) => set({ template })}
                onAudience={setAudience}
            />
            <DurationSelect
                label={t("onCall.repeat")}
                value={source.repeat_seconds}
                usual={[60, 300, 900, 3_600, 4 * 3_600, 86_400]}
                onChange={(seconds) => set({ repeat_seconds: seconds })}
            />
            {!needsHeartbeat && (
                <Checkbox
                    label={t("onCall.expectHeartbeat")}
                    checked={heartbeat !== null}
                    onChange={(on) => set({ heartbeat_seconds: on ? HEARTBEAT_SECONDS : null })}
                />
            )}
            {heartbeat !== null && (
                <DurationSelect
                    label={t("onCall.heartbeat")}
                    value={heartbeat}
                    usual={[120, 300, 900, 2 * 3_600, 26 * 3_600, 8 * 86_400]}
                    onChange={(seconds) => set({ heartbeat_seconds: seconds })}
                />
            )}
            {id && <Checkbox label={t("onCall.renewToken")} checked={renew} onChange={setRenew} />}
        </FormDialog>
    );
}

/** No existing template is chosen in advance: the first one can be that of an evacuation. */
function TemplateField({
    id,
    audience,
    onChange,
    onAudience,
}: {
    id: string;
    audience: Target[] | null;
    onChange: (id: string) => void;
    onAudience: (audience: Target[]) => void;
}) {
    const t = useTranslation();
    const choices = useChoices().value;
    const templates = useTemplates().value?.templates ?? [];
    const options = templates.filter((one) => one.can_send).map((one) => [one.id, listedTitle(one.plan)] as const);
    const plan = templates.find((one) => one.id === id)?.plan;
    const shown = id ? plan?.steps[0]?.audience : audience;
    return (
        <>
            <Select
                label={t("onCall.template")}
                value={id}
                options={[["", audience ? t("sources.ownTemplate") : ""], ...options]}
                onChange={onChange}
            />
            <p className="hint">{t("onCall.templateHint")}</p>
            {plan?.text && (
                <p className={`al-note ${plan.severity === "critical" ? "critical" : "info"}`}>
                    <Blanks of={plan.text} />
                </p>
            )}
            {shown && <AudienceField audience={shown} choices={choices} onChange={id ? undefined : onAudience} />}
        </>
    );
}

function MappingFields({
    mapping,
    onChange,
}: {
    mapping: Schemas["Mapping"];
    onChange: (mapping: Schemas["Mapping"]) => void;
}) {
    const t = useTranslation();
    return MAPPING_FIELDS.map(([part, label, example]) => (
        <Field
            key={part}
            label={t(label)}
            placeholder={example}
            required={part === "title"}
            maxLength={100}
            value={mapping[part]}
            onChange={(event) => onChange({ ...mapping, [part]: event.target.value })}
        />
    ));
}

/** The settings of a source. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { unusedId } from "../../../client/alerts/plans.ts";
import { Field } from "../../../design/Field.tsx";
import { SYSTEMS, systemName, type IssuedToken } from "./SourceSetup.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { Checkbox, DurationSelect, FormDialog, Select } from "../../parts/controls.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";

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
    const isOfficer = useInbox()?.roles.officer;
    const [source, setSource] = useState(initial);
    const [renew, setRenew] = useState(!id);
    const templates = useServerData(alertsApiOf, "templates", (api) => api.templates()).value?.templates.filter(
        (one) => one.can_send,
    );
    const template = source.template || (templates?.[0]?.id ?? "");
    const needsHeartbeat = source.format === "heartbeat" || source.format === "watcher";
    const heartbeat = source.heartbeat_seconds ?? (needsHeartbeat ? HEARTBEAT_SECONDS : null);
    const mapping = source.format === "json" ? (source.mapping ?? NO_MAPPING) : null;
    const formats = (Object.keys(SYSTEMS) as Format[]).filter((format) => isOfficer || format !== "watcher");
    const set = (part: Partial<Source>) => setSource({ ...source, ...part });
    const save = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(source.name, (await api.sources()).sources, "source");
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
                label={t("onCall.format")}
                value={source.format}
                options={formats.map((format) => [format, systemName(t, format)] as const)}
                onChange={(format) => set({ format })}
            />
            {mapping && <MappingFields mapping={mapping} onChange={(changed) => set({ mapping: changed })} />}
            <Select
                label={t("onCall.template")}
                value={template}
                options={templates?.map((one) => [one.id, one.plan.title] as const) ?? []}
                onChange={(chosen) => set({ template: chosen })}
            />
            <p className="hint">{t(templates?.length === 0 ? "alerts.noTemplates" : "onCall.templateHint")}</p>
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

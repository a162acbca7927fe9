/** The editor of a template of incidents. Each role has its own part of the checklist. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { SEVERITIES, unusedId } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { LANGUAGES } from "../../../i18n/i18n.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { DurationSelect, FormDialog, Select } from "../../parts/controls.tsx";
import { SEVERITY_LABELS } from "../../parts/alertLabels.ts";
import { TextArea } from "../../parts/TextArea.tsx";
import { UPDATE_INTERVALS } from "./useChange.ts";
import { useRotas } from "../../data/alertQueries.ts";

type Template = Schemas["IncidentTemplate"];
type Role = Schemas["RoleTemplate"] & { tasks: string };

const ROLES_MAX = 10;
const NEW = { name: "", severity: "critical" as const, checklist: [], update_seconds: 1_800 };

const rolesOf = ({ roles, checklist }: Template): Role[] =>
    roles.map((role, at) => ({
        ...role,
        tasks: checklist.flatMap((task) => (task.role === at ? [task.text] : [])).join("\n"),
    }));

const partsOf = (roles: Role[]) => ({
    roles: roles.map(({ name, rota }) => ({ name, rota })),
    checklist: roles
        .flatMap(({ tasks }, role) => tasks.split("\n").map((text) => ({ text: text.trim(), role })))
        .filter((task) => task.text),
});

export function TemplateDialog({ id, initial, onClose }: { id?: string; initial?: Template; onClose: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const names = new Intl.DisplayNames(language, { type: "language" });
    const [template, setTemplate] = useState<Template>(
        initial ?? { ...NEW, language, roles: [{ name: t("incidents.lead"), rota: null }] },
    );
    const [roles, setRoles] = useState(() => rolesOf(template));
    const set = (part: Partial<Template>) => setTemplate({ ...template, ...part });
    const save = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(template.name, (await api.incidentTemplates()).templates, "incident");
        await api.saveIncidentTemplate(saved, { ...template, ...partsOf(roles) });
    };
    return (
        <FormDialog
            title={initial?.name ?? t("incidents.newTemplate")}
            label={t("alerts.save")}
            submit={save}
            onClose={onClose}
        >
            <Field
                label={t("onCall.name")}
                required
                maxLength={60}
                value={template.name}
                onChange={(event) => set({ name: event.target.value })}
            />
            <Select
                label={t("alerts.howSerious")}
                value={template.severity}
                options={SEVERITIES.map((one) => [one, t(SEVERITY_LABELS[one])] as const)}
                onChange={(severity) => set({ severity })}
            />
            <Select
                label={t("alerts.language")}
                value={template.language}
                options={LANGUAGES.map((code) => [code, names.of(code) ?? code] as const)}
                onChange={(chosen) => set({ language: chosen })}
            />
            <DurationSelect
                label={t("incidents.interval")}
                value={template.update_seconds}
                usual={UPDATE_INTERVALS}
                onChange={(seconds) => set({ update_seconds: seconds })}
            />
            <RoleFields roles={roles} onChange={setRoles} />
            {roles.length < ROLES_MAX && (
                <Button onClick={() => setRoles([...roles, { name: "", rota: null, tasks: "" }])}>
                    {t("incidents.addRole")}
                </Button>
            )}
        </FormDialog>
    );
}

function RoleFields({ roles, onChange }: { roles: Role[]; onChange: (roles: Role[]) => void }) {
    const t = useTranslation();
    const rotas = useRotas().value?.rotas ?? [];
    const set = (at: number, part: Partial<Role>) => onChange(roles.with(at, { ...roles[at]!, ...part }));
    return [...roles.entries()].map(([at, role]) => (
        <div key={at} className="card al-box" role="group" aria-label={role.name || t("incidents.role")}>
            <Field
                label={t(at === 0 ? "incidents.leadingRole" : "incidents.role")}
                required
                maxLength={40}
                value={role.name}
                onChange={(event) => set(at, { name: event.target.value })}
            />
            <Select
                label={t("incidents.filledBy")}
                value={role.rota ?? null}
                options={[[null, t("incidents.opener")], ...rotas.map(({ id, name }) => [id, name] as const)]}
                onChange={(rota) => set(at, { rota })}
            />
            <TextArea
                label={t("incidents.tasks")}
                optional
                value={role.tasks}
                onChange={(tasks) => set(at, { tasks })}
            />
            {at > 0 && (
                <Button size="small" onClick={() => onChange(roles.toSpliced(at, 1))}>
                    {t("alerts.remove")}
                </Button>
            )}
        </div>
    ));
}

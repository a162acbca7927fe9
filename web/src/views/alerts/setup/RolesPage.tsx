/** Who can send, follow and prepare alerts. Administrators assign roles, and a second person confirms some changes. */
import { useState } from "react";
import type { Schemas, Roles, AlertsApi } from "../../../client/alerts/api.ts";
import { SEVERITIES, listedTitle } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { useStore } from "../../../design/useStore.ts";
import { localpart } from "../../../model/names.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Trans } from "../../Trans.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { TemplateName } from "../TemplateName.tsx";
import { Page } from "../../parts/Page.tsx";
import { Select, Checkbox, FormDialog, PersonButton, PersonName } from "../../parts/controls.tsx";
import { SEVERITY_LABELS } from "../../parts/alertLabels.ts";
import { useInboxStore, useInbox, useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useTemplates } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";

type Holder = Schemas["RoleHolder"];

const NO_ROLES: Roles = { sender: null, templates: [], officer: false, planner: false, auditor: false };

const FLAGS = [
    ["officer", "alerts.officer", "alerts.officerHint"],
    ["planner", "alerts.planner", "alerts.plannerHint"],
    ["auditor", "alerts.auditor", "alerts.auditorHint"],
] as const;

export function RolesPage() {
    const t = useTranslation();
    const me = useStore(useClient().me);
    const canAssign = useInbox()?.can_assign_roles;
    const { value, error } = useServerData(alertsApiOf, ["alert roles"], (api) => api.allRoleHolders());
    const [editing, setEditing] = useState<Holder | null>(null);
    const holderOf = (person: Schemas["Person"]): Holder =>
        value?.find((holder) => holder.person.user_id === person.user_id) ?? {
            person,
            roles: NO_ROLES,
            proposal: null,
        };
    const holders = value && [
        holderOf({ user_id: me.id, name: me.name }),
        ...value.filter(({ person }) => person.user_id !== me.id),
    ];
    return (
        <Page
            title={t("alerts.roles")}
            actions={
                canAssign &&
                value && (
                    <PersonButton label={t("alerts.assignRoles")} onChoose={(person) => setEditing(holderOf(person))} />
                )
            }
        >
            <p className="muted al-narrow">{t("alerts.rolesHint")}</p>
            <ErrorLine error={error} />
            <ul className="stack al-narrow">
                {holders?.map((holder) => (
                    <li key={holder.person.user_id} className="card al-box">
                        <div className="row">
                            <div className="grow">
                                <Name of={holder.person.name} className="b" />{" "}
                                <span className="sm muted">{localpart(holder.person.user_id)}</span>
                                <RoleTags roles={holder.roles} />
                            </div>
                            {canAssign && (
                                <Button size="small" onClick={() => setEditing(holder)}>
                                    {t("alerts.change")}
                                </Button>
                            )}
                        </div>
                        {holder.proposal && <ProposalNote user={holder.person.user_id} proposal={holder.proposal} />}
                    </li>
                ))}
            </ul>
            {editing && <RolesDialog holder={editing} onClose={() => setEditing(null)} />}
        </Page>
    );
}

function RoleTags({ roles }: { roles: Roles }) {
    const t = useTranslation();
    const tags = FLAGS.filter(([flag]) => roles[flag]).map(([, label]) => t(label));
    if (roles.sender)
        tags.unshift(t("alerts.sendsUpTo", { severity: t(SEVERITY_LABELS[roles.sender]) }), ...(roles.sites ?? []));
    return (
        <p className="row wrap">
            {(tags.length > 0 ? tags : [t("alerts.noRoles")]).map((tag) => (
                <span key={tag} className="tag">
                    {tag}
                </span>
            ))}
            {roles.sender &&
                roles.templates.map((id) => (
                    <span key={id} className="tag">
                        <TemplateName id={id} />
                    </span>
                ))}
        </p>
    );
}

function ProposalNote({ user, proposal }: { user: string; proposal: Schemas["Proposal"] }) {
    const t = useTranslation();
    const store = useInboxStore();
    const inbox = useStore(store);
    const action = useAlertAction();
    const canConfirm =
        ![proposal.by, user].includes(useClient().session.userId) && (inbox?.can_assign_roles || inbox?.roles.officer);
    return (
        <div className="al-note urgent stack">
            <p>
                <Trans of="alerts.proposedBy" name={<PersonName id={proposal.by} />} />
            </p>
            <RoleTags roles={proposal.roles} />
            {canConfirm && (
                <Button
                    disabled={action.busy}
                    onClick={() =>
                        action.run((api) => api.confirmRoles(user, proposal.roles).then(() => store.refresh()))
                    }
                >
                    {t("alerts.confirm")}
                </Button>
            )}
            {action.error && <ErrorText text={action.error} />}
        </div>
    );
}

function RolesDialog({ holder, onClose }: { holder: Holder; onClose: () => void }) {
    const t = useTranslation();
    const inbox = useInboxStore();
    const initial = holder.proposal?.roles ?? holder.roles;
    const [roles, setRoles] = useState(initial);
    const [restricted, setRestricted] = useState(initial.templates.length > 0);
    const templates = useTemplates().value?.templates ?? [];
    const titles = new Map([
        ...initial.templates.map((id) => [id, id] as const),
        ...templates.map(({ id, plan }) => [id, listedTitle(plan)] as const),
    ]);
    const severities = SEVERITIES.map((severity) => [severity, t(SEVERITY_LABELS[severity])] as const);
    const toggle = (id: string, on: boolean) =>
        setRoles({
            ...roles,
            templates: on ? [...roles.templates, id] : roles.templates.filter((other) => other !== id),
        });
    const save = (api: AlertsApi) =>
        api
            .setRoles(holder.person.user_id, restricted ? roles : { ...roles, templates: [] })
            .then(() => inbox.refresh());
    const needsTemplates = restricted && roles.sender !== null;
    return (
        <FormDialog
            title={t("alerts.assignRoles")}
            label={t("alerts.save")}
            disabled={needsTemplates && roles.templates.length === 0}
            submit={save}
            onClose={onClose}
        >
            <Name of={holder.person.name} className="b" />
            <Select
                label={t("alerts.canSend")}
                value={roles.sender}
                options={[[null, t("alerts.cannotSend")], ...severities]}
                onChange={(sender) => setRoles({ ...roles, sender })}
            />
            {roles.sender && <Switch label={t("alerts.onlyTemplates")} checked={restricted} onChange={setRestricted} />}
            {needsTemplates &&
                [...titles].map(([id, title]) => (
                    <Checkbox
                        key={id}
                        label={title}
                        checked={roles.templates.includes(id)}
                        onChange={(on) => toggle(id, on)}
                    />
                ))}
            {roles.sender && (
                <SiteLimit sites={roles.sites ?? []} onChange={(sites) => setRoles({ ...roles, sites })} />
            )}
            {FLAGS.map(([flag, label, hint]) => (
                <Switch
                    key={flag}
                    label={t(label)}
                    hint={t(hint)}
                    checked={roles[flag]}
                    onChange={(on) => setRoles({ ...roles, [flag]: on })}
                />
            ))}
        </FormDialog>
    );
}

/** No limit is stored as an empty list, so the last site cannot be taken away. */
function SiteLimit({ sites, onChange }: { sites: string[]; onChange: (sites: string[]) => void }) {
    const t = useTranslation();
    const list = useStore(useClient().sites);
    if (!list?.sites?.length) return null;

    const toggle = (server: string, on: boolean): void => {
        const chosen = on ? [...sites, server] : sites.filter((other) => other !== server);
        if (chosen.length > 0) onChange(chosen);
    };
    return (
        <>
            <Switch
                label={t("alerts.onlySites")}
                checked={sites.length > 0}
                onChange={(on) => onChange(on ? [list.own.server] : [])}
            />
            {sites.length > 0 &&
                [list.own, ...list.sites].map(({ server, name }) => (
                    <Checkbox
                        key={server}
                        label={name}
                        checked={sites.includes(server)}
                        onChange={(on) => toggle(server, on)}
                    />
                ))}
        </>
    );
}

/** The people with roles for records, privacy, audits, cases and operation. Administrators appoint them, but not themselves. */
import { useState } from "react";
import { fetchComplianceRoles, type Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Page } from "../parts/Page.tsx";
import { Checkbox, FormDialog, PersonButton, PersonName } from "../parts/controls.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAdministrator } from "../shell/useAdministrator.ts";
import { useTranslation } from "../useTranslation.ts";
import { useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";
import "../alerts/alertCard.css";
import "../alerts/alerts.css";

type Holder = Schemas["RoleHolder"];

const ROLES = [
    ["records_manager", "records.manager", "records.managerHint"],
    ["privacy_officer", "records.privacyOfficer", "records.privacyOfficerHint"],
    ["auditor", "evidence.auditor", "evidence.auditorHint"],
    ["reviewer", "evidence.reviewer", "evidence.reviewerHint"],
    ["operator", "evidence.operator", "evidence.operatorHint"],
] as const;

export default function RolesPage() {
    const t = useTranslation();
    const canAssign = useAdministrator();
    const { value, error } = useServerData(alertsApiOf, ["compliance roles"], useRecords().roles);
    const [editing, setEditing] = useState<Holder | null>(null);
    const edit = ({ user_id }: { user_id: string }): void =>
        setEditing(
            value?.holders.find((holder) => holder.user_id === user_id) ?? {
                user_id,
                roles: {
                    records_manager: false,
                    privacy_officer: false,
                    auditor: false,
                    reviewer: false,
                    operator: false,
                },
            },
        );
    return (
        <Page
            title={t("admin.recordRoles")}
            actions={canAssign && value && <PersonButton label={t("alerts.assignRoles")} onChoose={edit} />}
        >
            <p className="muted al-narrow">{t("records.rolesHint")}</p>
            <ErrorLine error={error} />
            {value?.holders.length === 0 && <EmptyState title={t("records.noHolders")} />}
            {value?.holders.map((holder) => (
                <section key={holder.user_id} className="card al-box al-narrow">
                    <div className="row">
                        <div className="grow">
                            <b>
                                <PersonName id={holder.user_id} />
                            </b>
                            <p className="row wrap">
                                {ROLES.filter(([role]) => holder.roles[role]).map(([role, label]) => (
                                    <span key={role} className="tag">
                                        {t(label)}
                                    </span>
                                ))}
                            </p>
                        </div>
                        {canAssign && (
                            <Button size="small" onClick={() => edit(holder)}>
                                {t("alerts.change")}
                            </Button>
                        )}
                    </div>
                </section>
            ))}
            {editing && <RolesDialog holder={editing} onClose={() => setEditing(null)} />}
        </Page>
    );
}

function RolesDialog({ holder, onClose }: { holder: Holder; onClose: () => void }) {
    const t = useTranslation();
    const api = useRecords();
    const { sdk } = useClient();
    const [roles, setRoles] = useState(holder.roles);
    const save = () => api.setRoles(holder.user_id, roles).then(() => fetchComplianceRoles(sdk));
    return (
        <FormDialog title={t("alerts.assignRoles")} label={t("alerts.save")} submit={save} onClose={onClose}>
            <b>
                <PersonName id={holder.user_id} />
            </b>
            {ROLES.map(([role, label, hint]) => (
                <div key={role}>
                    <Checkbox
                        label={t(label)}
                        checked={roles[role] === true}
                        onChange={(on) => setRoles({ ...roles, [role]: on })}
                    />
                    <p className="hint">{t(hint)}</p>
                </div>
            ))}
        </FormDialog>
    );
}

/** The access review of this quarter. Administrators confirm or remove each role; unused ones are preselected. */
import { useState } from "react";
import type { Schemas } from "../../../client/evidence/api.ts";
import { Button } from "../../../design/Button.tsx";
import { formatDate } from "../../../model/admin/format.ts";
import { Page } from "../../parts/Page.tsx";
import { Checkbox, FormDialog, PersonName } from "../../parts/controls.tsx";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ROLES } from "./labels.ts";
import { useEvidence } from "../../data/useEvidence.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import "./evidence.css";

type Role = Schemas["HeldRole"];

const keyOf = ({ user_id, role }: Pick<Role, "user_id" | "role">): string => `${user_id} ${role}`;

export function AccessReviewPage({ canDecide }: { canDecide: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useEvidence();
    const me = useClient().session.userId;
    const { value, error } = useServerData(alertsApiOf, ["access review"], api.accessReview);
    const [removals, setRemovals] = useState<Record<string, boolean>>({});
    const [asking, setAsking] = useState(false);
    const roles = value?.roles ?? [];
    const isAlone = !roles.some(({ user_id, role }) => role === "administrator" && user_id !== me);
    const isOpen = (role: Role): boolean => canDecide && !role.confirmed && (isAlone || role.user_id !== me);
    const isRemoved = (role: Role): boolean => removals[keyOf(role)] ?? role.is_unused;
    const decisions = roles
        .filter(isOpen)
        .map((one) => ({ user_id: one.user_id, role: one.role, keep: !isRemoved(one) }));
    const removed = decisions.filter(({ keep }) => !keep);
    const state = (role: Role) => {
        if (role.confirmed) return <span className="tag ok">{t("evidence.roleConfirmed")}</span>;
        if (!isOpen(role))
            return <span className="tag">{t(canDecide ? "evidence.ownRole" : "evidence.undecided")}</span>;
        if (role.role === "administrator" && isAlone)
            return <span className="tag">{t("evidence.lastAdministrator")}</span>;
        const onChange = (on: boolean): void => setRemovals({ ...removals, [keyOf(role)]: on });
        return <Checkbox label={t("evidence.removeRole")} checked={isRemoved(role)} onChange={onChange} />;
    };
    return (
        <Page
            back="records"
            title={t("evidence.review")}
            subtitle={value && <p className="sm muted">{t("evidence.reviewQuarter", { quarter: value.quarter })}</p>}
            actions={decisions.length > 0 && <Button onClick={() => setAsking(true)}>{t("evidence.decide")}</Button>}
        >
            <p className="muted al-narrow">{t("evidence.reviewHint")}</p>
            {value?.completed && (
                <p className="al-note info al-narrow">
                    {t("evidence.reviewCompleted", { date: formatDate(value.completed.at_ms, language) })}
                </p>
            )}
            <ErrorLine error={error} />
            {roles.length > 0 && (
                <div className="card al-box al-narrow evidence-list">
                    {roles.map((role) => (
                        <div
                            key={keyOf(role)}
                            className="row wrap"
                            role="group"
                            aria-label={`${role.user_id}, ${t(ROLES[role.role])}`}
                        >
                            <div className="grow">
                                <b>
                                    <PersonName id={role.user_id} />
                                </b>
                                <p className="sm muted">
                                    {t(ROLES[role.role])} ·{" "}
                                    {role.last_used_at_ms
                                        ? t("evidence.lastUsed", { date: formatDate(role.last_used_at_ms, language) })
                                        : t("evidence.neverUsed")}
                                </p>
                            </div>
                            {state(role)}
                        </div>
                    ))}
                </div>
            )}
            {asking && (
                <FormDialog
                    title={t("evidence.decide")}
                    label={t("evidence.decide")}
                    critical={removed.length > 0}
                    submit={() => api.decideRoles(decisions)}
                    onClose={() => setAsking(false)}
                >
                    <p>
                        {t("evidence.decideEffect", {
                            confirmed: decisions.length - removed.length,
                            removed: removed.length,
                        })}
                    </p>
                    {removed.map((one) => (
                        <p key={keyOf(one)}>
                            <PersonName id={one.user_id} /> · {t(ROLES[one.role])}
                        </p>
                    ))}
                </FormDialog>
            )}
        </Page>
    );
}

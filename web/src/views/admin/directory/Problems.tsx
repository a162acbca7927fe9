/** Entries of a directory that were refused, and the assignment that solves a conflict. */
import { useState } from "react";
import { assignmentsBody, type Problem, type Source, toUserId } from "../../../client/directory/directory.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Table } from "../parts/Table.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";

const REASONS: Record<Problem["kind"], TranslationKey> = {
    last_administrator: "adminDirectory.lastAdministrator",
    too_many_locks: "adminDirectory.tooManyLocks",
    too_many_removals: "adminDirectory.tooManyRemovals",
    username_taken: "adminDirectory.usernameTaken",
    invalid_name: "adminDirectory.invalidName",
    missing_id: "adminDirectory.missingId",
    deactivated: "adminDirectory.deactivated",
    identity_taken: "adminDirectory.identityTaken",
    administrator_identity: "adminDirectory.administratorIdentity",
    identity_changed: "adminDirectory.identityChanged",
    group_name_taken: "adminDirectory.groupNameTaken",
    invalid_phone: "adminDirectory.invalidPhone",
    too_many: "adminDirectory.tooMany",
};

function canAssign({ kind, existing }: Problem): boolean {
    return kind === "group_name_taken" || kind === "administrator_identity"
        ? existing !== null
        : ["username_taken", "invalid_name", "deactivated"].includes(kind);
}

interface Props {
    source: Source;
    problems: Problem[];
    count: number;
    onChange: () => void;
}

export function Problems({ source, problems, count, onChange }: Props) {
    const t = useTranslation();
    const [selected, setSelected] = useState<Problem | null>(null);
    if (problems.length === 0) return null;
    const title = t("adminDirectory.refused", { count });
    return (
        <>
            <h3>{title}</h3>
            <Table
                label={title}
                rows={problems}
                keyOf={(one) => `${one.kind} ${one.name} ${one.existing}`}
                columns={[
                    { head: t("adminDirectory.entry"), cell: (one) => <span className="b dir-text">{one.name}</span> },
                    { head: t("adminDirectory.reason"), cell: (one) => t(REASONS[one.kind]) },
                ]}
                actionHead={t("adminDirectory.assign")}
                action={(one) =>
                    canAssign(one) && (
                        <Button size="small" onClick={() => setSelected(one)}>
                            {t("adminDirectory.assign")}
                        </Button>
                    )
                }
            />
            {selected && (
                <AssignDialog source={source} problem={selected} onDone={onChange} onClose={() => setSelected(null)} />
            )}
        </>
    );
}

interface DialogProps {
    source: Source;
    problem: Problem;
    onDone: () => void;
    onClose: () => void;
}

function AssignDialog({ source, problem: { kind, name, existing }, onDone, onClose }: DialogProps) {
    const t = useTranslation();
    const admin = useAdminApi();
    const ownId = useClient().session.userId;
    const isGroup = kind === "group_name_taken";
    const [account, setAccount] = useState(kind === "deactivated" ? "" : (existing ?? ""));
    const target = isGroup ? (existing ?? "") : toUserId(account, ownId);
    return (
        <ActionDialog
            title={t("adminDirectory.assignTitle", { name })}
            effect={t(isGroup ? "adminDirectory.assignGroupText" : "adminDirectory.assignText")}
            confirmLabel={t("adminDirectory.assign")}
            doneMessage={t("adminDirectory.assigned")}
            asksReason={false}
            disabled={!isGroup && account.trim() === ""}
            run={() =>
                admin.call("post", "/directory/assignments", {
                    body: assignmentsBody([{ source, kind: isGroup ? "group" : "person", name, target }]),
                })
            }
            onDone={onDone}
            onClose={onClose}
        >
            {!isGroup && (
                <Field
                    label={t("adminDirectory.account")}
                    name="account"
                    hint={t("adminDirectory.accountHint")}
                    value={account}
                    maxLength={255}
                    onChange={(event) => setAccount(event.target.value)}
                />
            )}
        </ActionDialog>
    );
}

/** The administrator's list of which entries get which existing accounts. */
import { X } from "lucide-react";
import { useState } from "react";
import {
    ASSIGNMENTS_PER_REQUEST,
    type Assignment,
    assignmentsBody,
    parseAssignments,
    SOURCE_NAMES,
    type Source,
} from "../../../client/directory/directory.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { Table } from "../parts/Table.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";

interface Props {
    assignments: Assignment[];
    defaultSource: Source;
    onChange: () => void;
}

export function Assignments({ assignments, defaultSource, onChange }: Props) {
    const t = useTranslation();
    const admin = useAdminApi();
    const ownId = useClient().session.userId;
    const action = useAsyncAction();
    const [source, setSource] = useState(defaultSource);
    const [text, setText] = useState<string | null>(null);
    const entered = parseAssignments(text ?? "", source, ownId) ?? [];
    const save = async (list: Assignment[]): Promise<void> => {
        for (let start = 0; start < list.length; start += ASSIGNMENTS_PER_REQUEST) {
            const body = assignmentsBody(list.slice(start, start + ASSIGNMENTS_PER_REQUEST));
            await admin.call("post", "/directory/assignments", { body });
        }
        onChange();
    };
    return (
        <section className="dir-section" aria-label={t("adminDirectory.existing")}>
            <div className="row">
                <h2 className="grow">{t("adminDirectory.existing")}</h2>
                <Button size="small" onClick={() => setText("")}>
                    {t("adminDirectory.enterList")}
                </Button>
            </div>
            <p className="sm muted adm-about">{t("adminDirectory.existingAbout")}</p>
            <ErrorLine error={action.error} />
            {assignments.length > 0 && (
                <Table
                    label={t("adminDirectory.existing")}
                    rows={assignments}
                    keyOf={(one) => `${one.source} ${one.kind} ${one.name}`}
                    columns={[
                        { head: t("adminDirectory.entry"), cell: (one) => `${one.name} (${SOURCE_NAMES[one.source]})` },
                        {
                            head: t("adminDirectory.account"),
                            cell: (one) => (one.kind === "group" ? t("adminGroups.group") : one.target),
                        },
                    ]}
                    actionHead={t("adminGroups.remove")}
                    action={(one) => (
                        <IconButton
                            label={t("adminDirectory.unassign", { name: one.name })}
                            onClick={() => void action.run(() => save([{ ...one, target: "" }]))}
                        >
                            <X className="i" aria-hidden="true" />
                        </IconButton>
                    )}
                />
            )}
            {text !== null && (
                <ActionDialog
                    title={t("adminDirectory.existing")}
                    effect={t("adminDirectory.assignText")}
                    confirmLabel={t("adminDirectory.assign")}
                    doneMessage={t("adminDirectory.assigned")}
                    asksReason={false}
                    disabled={entered.length === 0}
                    run={() => save(entered)}
                    onClose={() => setText(null)}
                >
                    <Segmented
                        label={t("adminDirectory.title")}
                        value={source}
                        options={(["ldap", "scim"] as const).map((value) => ({ value, label: SOURCE_NAMES[value] }))}
                        onChange={setSource}
                    />
                    <label className="field">
                        <span className="lab">{t("adminDirectory.listFormat")}</span>
                        <textarea
                            className="in"
                            rows={8}
                            placeholder="a.meier@example.org, anna"
                            spellCheck={false}
                            value={text}
                            onChange={(event) => setText(event.target.value)}
                        />
                    </label>
                </ActionDialog>
            )}
        </section>
    );
}

/** The classes of rooms, and the disposal if it has stopped. */
import { useState } from "react";
import type { Change } from "../../client/compliance/api.ts";
import type { Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { CLASS_LIFETIMES_MS, formatClassLifetime } from "../../model/messageLifetime.ts";
import { dateAndTime } from "../../model/time.ts";
import { Page } from "../parts/Page.tsx";
import { Checkbox, ConfirmButton, FormDialog, Select } from "../parts/controls.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { ChangeDialog } from "./ChangeDialog.tsx";
import { useClassRules } from "../rooms/classRules.ts";
import { REFRESH_MS, useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

type Listed = Schemas["ListedClass"];

export function ClassesPage({ proposals }: { proposals: readonly Schemas["Proposal"][] }) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useRecords();
    const { value, error } = useServerData(alertsApiOf, ["classes"], api.classes, REFRESH_MS);
    const [editing, setEditing] = useState<Listed | "new" | null>(null);
    const [change, setChange] = useState<Change | null>(null);
    const isWaiting = (id: string) =>
        proposals.some((one) => "save_class" in one.change && one.change.save_class.class_id === id);
    return (
        <Page
            back="records"
            title={t("records.classes")}
            actions={<Button onClick={() => setEditing("new")}>{t("records.newClass")}</Button>}
        >
            <p className="muted al-narrow">{t("records.classesHint")}</p>
            <StoppedDisposal />
            <ErrorLine error={error} />
            {value?.classes.length === 0 && <EmptyState title={t("records.noClasses")} />}
            {value?.classes.map((listed) => (
                <section key={listed.class_id} className="card al-box al-narrow">
                    <div className="row wrap">
                        <h2 className="grow">
                            <Name of={listed.class.name} />
                        </h2>
                        <span className="sm muted">{t("records.roomCount", { count: listed.rooms ?? 0 })}</span>
                        <Button size="small" onClick={() => setEditing(listed)}>
                            {t("alerts.change")}
                        </Button>
                    </div>
                    <ClassFacts rules={listed.class} />
                    {listed.destroy_from_ms && (
                        <p className="sm muted">
                            {t("records.destroyFrom", { time: dateAndTime(listed.destroy_from_ms, language) })}
                        </p>
                    )}
                    {isWaiting(listed.class_id) && <p className="al-note urgent">{t("records.changeWaiting")}</p>}
                </section>
            ))}
            {editing && (
                <ClassDialog
                    listed={editing === "new" ? undefined : editing}
                    onReview={setChange}
                    archive={value?.archive}
                    onClose={() => setEditing(null)}
                />
            )}
            {change && <ChangeDialog title={t("records.review")} change={change} onClose={() => setChange(null)} />}
        </Page>
    );
}

export function ClassFacts({ rules }: { rules: Schemas["Class"] }) {
    const t = useTranslation();
    const describe = useClassRules();
    return (
        <div>
            <p>{describe(rules)}</p>
            {!!rules.departments?.length && (
                <p className="sm muted">{t("records.defaultFor", { names: rules.departments.join(", ") })}</p>
            )}
        </div>
    );
}

function StoppedDisposal() {
    const t = useTranslation();
    const api = useRecords();
    const { value } = useServerData(alertsApiOf, ["disposal"], api.disposal, REFRESH_MS);
    if (!value?.stopped_of) return null;
    return (
        <div className="al-note urgent stack al-narrow" role="status">
            <p>{t("records.stopped", { destroyed: value.destroyed, all: value.stopped_of })}</p>
            <div className="row">
                <ConfirmButton label={t("records.resume")} submit={api.resumeDisposal}>
                    <p>{t("records.resumeEffect")}</p>
                </ConfirmButton>
            </div>
        </div>
    );
}

const listOf = (text: string): string[] => [...new Set(text.split(",").map((one) => one.trim()))].filter(Boolean);

interface DialogProps {
    /** Missing for a new class, which has no rooms and is saved without a review. */
    listed?: Listed;
    archive: Schemas["ClassList"]["archive"] | undefined;
    onReview: (change: Change) => void;
    onClose: () => void;
}

function ClassDialog({ listed, archive, onReview, onClose }: DialogProps) {
    const t = useTranslation();
    const language = useLanguage();
    const api = useRecords();
    const old = listed?.class;
    const [id] = useState(() => listed?.class_id ?? `class-${Date.now().toString(36)}`);
    const [name, setName] = useState(old?.name ?? "");
    const [lifetime, setLifetime] = useState(old?.lifetime_ms ?? null);
    const [isArchived, setArchived] = useState((old?.archive ?? "none") !== "none");
    const [isSupervised, setSupervised] = useState(old?.archive === "supervised");
    const [isLocal, setLocal] = useState(old?.invitees === "local");
    const [forbidsCalls, setForbidsCalls] = useState(old?.forbids_calls ?? false);
    const [forbidsPassingKeys, setForbidsPassingKeys] = useState(old?.forbids_passing_keys ?? false);
    const [residency, setResidency] = useState(old?.residency?.join(", ") ?? "");
    const [departments, setDepartments] = useState(old?.departments?.join(", ") ?? "");
    const lifetimes = [...new Set([...CLASS_LIFETIMES_MS, ...(old?.lifetime_ms ? [old.lifetime_ms] : [])])].sort(
        (one, other) => one - other,
    );
    const rules: Schemas["Class"] = {
        name: name.trim(),
        lifetime_ms: lifetime,
        archive: isArchived ? (isSupervised ? "supervised" : "sealed") : "none",
        invitees: isLocal ? "local" : "anyone",
        forbids_calls: forbidsCalls,
        forbids_passing_keys: forbidsPassingKeys,
        residency: old?.residency ?? listOf(residency),
        departments: listOf(departments),
    };
    const change = { save_class: { class_id: id, class: rules } };
    // The preview refuses invalid rules while the form is still open.
    const submit = () => (listed ? api.preview(change).then(() => onReview(change)) : api.change(change));
    return (
        <FormDialog
            title={old?.name ?? t("records.newClass")}
            label={t(listed ? "records.review" : "alerts.save")}
            disabled={!rules.name || (isArchived && !lifetime)}
            submit={submit}
            onClose={onClose}
        >
            <Field
                label={t("records.className")}
                hint={t("records.classNameHint")}
                maxLength={100}
                value={name}
                onChange={(event) => setName(event.target.value)}
            />
            <Select<number | null>
                label={t("records.lifetime")}
                value={lifetime}
                options={[
                    [null, t("classes.noLifetime")],
                    ...lifetimes.map((ms) => [ms, formatClassLifetime(ms, language)] as const),
                ]}
                onChange={setLifetime}
            />
            {archive && (
                <div>
                    <Checkbox label={t("classes.archived")} checked={isArchived} onChange={setArchived} />
                    <p className="hint">{t("records.archivedHint")}</p>
                </div>
            )}
            {isArchived && archive?.supervisor_id && (
                <div>
                    <Checkbox label={t("classes.supervised")} checked={isSupervised} onChange={setSupervised} />
                    <p className="hint">{t("review.supervisedHint")}</p>
                </div>
            )}
            <Checkbox label={t("classes.local")} checked={isLocal} onChange={setLocal} />
            <Checkbox label={t("classes.noCalls")} checked={forbidsCalls} onChange={setForbidsCalls} />
            <Checkbox label={t("classes.noPassedKeys")} checked={forbidsPassingKeys} onChange={setForbidsPassingKeys} />
            <Field
                label={t("records.departments")}
                hint={t("records.departmentsHint")}
                value={departments}
                onChange={(event) => setDepartments(event.target.value)}
            />
            <Field
                label={t("records.residency")}
                hint={t("records.residencyHint")}
                disabled={!!listed}
                value={residency}
                onChange={(event) => setResidency(event.target.value)}
            />
        </FormDialog>
    );
}

/** The form for the next version of a policy. */
import { useState } from "react";
import { unusedId } from "../../client/alerts/plans.ts";
import { OFFICERS, approversOf, decode, encode, type Policy, type Schemas } from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { DurationSelect, Select } from "../parts/controls.tsx";
import { useAlertAction } from "../data/useAlerts.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { VersionDialog, type Version } from "./documents.tsx";
import { Page, PeopleField } from "./forms.tsx";
import { useApprovals } from "./useApprovals.ts";

const ID_PATTERN = "[A-Za-z0-9_\\-]{1,64}";
const ROWS_MAX = 5;
const LIFETIMES = [1, 4, 24, 72, 168, 720].map((hours) => hours * 3_600);
const NEW_GROUP = { name: "", needed: 2, members: [] };
const NEW_POLICY: Policy = {
    id: "",
    version: 0,
    name: "",
    groups: [NEW_GROUP],
    in_sequence: false,
    lifetime_seconds: 86_400,
    requesters: [],
    systems: [],
    keys: [],
};

interface PartProps {
    policy: Policy;
    change: (fields: Partial<Policy>) => void;
}

/** Changes one row, or without `fields` removes it. */
const edited = <T,>(rows: T[], index: number, fields?: Partial<T>): T[] =>
    rows.flatMap((row, at) => (at !== index ? [row] : fields ? [{ ...row, ...fields }] : []));

function problemOf(policy: Policy, { documents }: Schemas["Setup"]): TranslationKey | null {
    const approvers = approversOf(policy);
    if (policy.version === 0 && documents.some(({ id }) => id === policy.id)) return "approvals.idTaken";
    if (policy.groups.some(({ needed, members }) => needed > members.length)) return "approvals.groupTooSmall";
    return new Set(approvers).size < approvers.length ? "approvals.twoGroups" : null;
}

export function PolicyEditor({ setup, id }: { setup: Schemas["Setup"]; id?: string }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const action = useAlertAction();
    const current = setup.documents.find((one) => one.id === id && id !== OFFICERS)?.current;
    const [policy, setPolicy] = useState(() => (current ? decode<Policy>(current.payload) : NEW_POLICY));
    const [problem, setProblem] = useState("");
    const [signing, setSigning] = useState<Version | null>(null);
    const change = (fields: Partial<Policy>): void => setPolicy({ ...policy, ...fields });
    const review = async (): Promise<void> => {
        const found = problemOf(policy, setup);
        if (found) return setProblem(t(found));
        const confirmed = new Map((await approvals.keys()).map((status) => [status.user_id, status.confirmation]));
        const people = [...new Set([...approversOf(policy), ...policy.requesters])];
        const missing = people.filter((user) => !confirmed.get(user)).join(", ");
        setProblem(missing && t("approvals.confirmFirst", { people: missing }));
        const next = { ...policy, version: policy.version + 1, keys: people.map((user) => confirmed.get(user)) };
        if (!missing) setSigning({ id: policy.id, payload: encode(next) });
    };
    return (
        <Page title={t(current ? "approvals.policy" : "approvals.newPolicy")}>
            <form
                className="al-form al-narrow"
                onSubmit={(event) => {
                    event.preventDefault();
                    action.run(review);
                }}
            >
                <Basics policy={policy} change={change} />
                <Groups policy={policy} change={change} />
                <section className="card al-box">
                    <h2>{t("approvals.requesters")}</h2>
                    <PeopleField
                        add={t("approvals.addRequester")}
                        people={policy.requesters}
                        onChange={(requesters) => change({ requesters })}
                    />
                </section>
                <Systems policy={policy} change={change} />
                {(action.error || problem) && <ErrorText text={action.error ?? problem} />}
                <div>
                    <Button type="submit" variant="primary" disabled={action.busy}>
                        {t("approvals.reviewAndSign")}
                    </Button>
                </div>
            </form>
            {signing && (
                <VersionDialog
                    setup={setup}
                    version={signing}
                    onDone={() => router.go({ page: "approvals", section: "policies" })}
                    onClose={() => setSigning(null)}
                />
            )}
        </Page>
    );
}

function Basics({ policy, change }: PartProps) {
    const t = useTranslation();
    // The id of a new policy follows its name, until somebody edits it.
    const followsName = policy.version === 0 && policy.id === unusedId(policy.name, [], "");
    const rename = (name: string): void => change({ name, id: followsName ? unusedId(name, [], "") : policy.id });
    return (
        <>
            <Field
                label={t("approvals.name")}
                required
                maxLength={60}
                value={policy.name}
                onChange={(event) => rename(event.target.value)}
            />
            <Field
                label={t("approvals.id")}
                hint={t("approvals.idHint")}
                required
                pattern={ID_PATTERN}
                readOnly={policy.version > 0}
                value={policy.id}
                onChange={(event) => change({ id: event.target.value })}
            />
            <DurationSelect
                label={t("approvals.lifetime")}
                usual={LIFETIMES}
                value={policy.lifetime_seconds}
                onChange={(seconds) => change({ lifetime_seconds: seconds })}
            />
        </>
    );
}

function Groups({ policy: { groups, in_sequence }, change }: PartProps) {
    const t = useTranslation();
    const row = ({ name, needed, members }: Policy["groups"][number], index: number) => {
        const edit = (fields?: Partial<Policy["groups"][number]>): void =>
            change({ groups: edited(groups, index, fields) });
        const numbers = Array.from(
            { length: Math.max(needed, members.length) },
            (_, at) => [at + 1, String(at + 1)] as const,
        );
        return (
            <section key={index} className="card al-box">
                <div className="row">
                    <h2 className="grow">{t("approvals.group", { number: index + 1 })}</h2>
                    {groups.length > 1 && (
                        <Button size="small" onClick={() => edit()}>
                            {t("alerts.remove")}
                        </Button>
                    )}
                </div>
                <Field
                    label={t("approvals.groupName")}
                    required
                    maxLength={60}
                    value={name}
                    onChange={(event) => edit({ name: event.target.value })}
                />
                <PeopleField
                    add={t("approvals.addApprover")}
                    people={members}
                    onChange={(members) => edit({ members })}
                />
                <Select
                    label={t("approvals.needed")}
                    value={needed}
                    options={numbers}
                    onChange={(needed) => edit({ needed })}
                />
            </section>
        );
    };
    return (
        <>
            {groups.map(row)}
            <div>
                <Button
                    disabled={groups.length >= ROWS_MAX}
                    onClick={() => change({ groups: [...groups, { ...NEW_GROUP, needed: 1 }] })}
                >
                    {t("approvals.addGroup")}
                </Button>
            </div>
            {groups.length > 1 && (
                <Select
                    label={t("approvals.order")}
                    value={in_sequence}
                    options={[
                        [false, t("approvals.inParallel")],
                        [true, t("approvals.inSequence")],
                    ]}
                    onChange={(value) => change({ in_sequence: value })}
                />
            )}
        </>
    );
}

function Systems({ policy: { systems }, change }: PartProps) {
    const t = useTranslation();
    const row = (system: Policy["systems"][number], index: number) => {
        const edit = (fields?: Partial<typeof system>): void => change({ systems: edited(systems, index, fields) });
        return (
            <div key={index} className="al-form">
                <Field
                    label={t("approvals.systemId")}
                    required
                    pattern={ID_PATTERN}
                    value={system.id}
                    onChange={(event) => edit({ id: event.target.value })}
                    aside={
                        <Button size="small" onClick={() => edit()}>
                            {t("alerts.remove")}
                        </Button>
                    }
                />
                <Field
                    label={t("approvals.tokenHash")}
                    hint={t("approvals.tokenHint")}
                    required
                    pattern="[0-9a-f]{64}"
                    value={system.token_sha256}
                    onChange={(event) => edit({ token_sha256: event.target.value.trim() })}
                />
            </div>
        );
    };
    return (
        <section className="card al-box">
            <h2>{t("approvals.systems")}</h2>
            {systems.map(row)}
            <div>
                <Button
                    disabled={systems.length >= ROWS_MAX}
                    onClick={() => change({ systems: [...systems, { id: "", token_sha256: "" }] })}
                >
                    {t("approvals.addSystem")}
                </Button>
            </div>
        </section>
    );
}

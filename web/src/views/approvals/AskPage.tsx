/** The form for a new request. */
import { useState } from "react";
import { newDraft, type Draft } from "../../client/approvals/approvals.ts";
import {
    TEXT_CHARS_MAX,
    approversOf,
    currentDocuments,
    decode,
    visibleText,
    type Policy,
    type Schemas,
} from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { useStore } from "../../design/useStore.ts";
import { formatRoute, type Route } from "../../model/route.ts";
import { Select } from "../parts/controls.tsx";
import { useClient } from "../ClientContext.ts";
import { checkContent } from "../contentChecks/gate.ts";
import { LoadedHint } from "../contentChecks/LoadedHint.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";
import { EverydayForm } from "./EverydayForm.tsx";
import { Page, SignDialog } from "./forms.tsx";
import { ChangedKeys, SignedText, Signer } from "./parts.tsx";
import { useApprovals } from "./useApprovals.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

const TITLE_CHARS_MAX = 120;
/** No formal policy has this id. */
const EVERYDAY = "~";

export function AskPage({ setup, room }: { setup: Schemas["Setup"]; room?: string }) {
    const t = useTranslation();
    const client = useClient();
    const [form, setForm] = useState({ policy: "", room: room ?? "", title: "", text: "" });
    const [draft, setDraft] = useState<Draft | null>(null);
    const [signing, setSigning] = useState(false);
    const change = (fields: Partial<typeof form>): void => {
        setForm({ ...form, ...fields });
        setDraft(null);
    };
    const rooms = useStore(client.rooms).filter((one) => one.encrypted && one.membership === "join" && !one.isSpace);
    const policies = currentDocuments(setup)
        .policies.map((payload) => ({ ...decode<Policy>(payload), payload }))
        .filter(({ requesters }) => requesters.includes(client.session.userId));
    const policy =
        form.policy === EVERYDAY ? undefined : (policies.find(({ id }) => id === form.policy) ?? policies[0]);
    const choice = policies.length > 0 && (
        <Select
            label={t("approvals.policy")}
            value={policy?.id ?? EVERYDAY}
            options={[...policies.map(({ id, name }) => [id, name] as const), [EVERYDAY, t("approvals.everyday")]]}
            onChange={(policy) => change({ policy })}
        />
    );
    const fields = (
        <>
            <Field
                label={t("approvals.subject")}
                value={form.title}
                maxLength={TITLE_CHARS_MAX}
                onChange={(event) => change({ title: event.target.value })}
            />
            <label className="field">
                <span className="lab">{t("approvals.text")}</span>
                <textarea
                    className="in"
                    rows={8}
                    maxLength={TEXT_CHARS_MAX - TITLE_CHARS_MAX - 1}
                    value={form.text}
                    onChange={(event) => change({ text: event.target.value })}
                />
            </label>
        </>
    );
    if (!policy)
        return (
            <Page title={t("composer.approval")}>
                <div className="al-form al-narrow">
                    {choice}
                    <EverydayForm title={form.title} text={form.text} room={room}>
                        {fields}
                    </EverydayForm>
                </div>
            </Page>
        );
    const review = async (): Promise<void> => {
        if (!(await checkContent(client, { to: [form.room], texts: [form.title, form.text] }))) return;
        if (draft?.policy !== policy.payload)
            setDraft(newDraft(policy.payload, form.room, visibleText(`${form.title}\n${form.text}`).trim()));
        setSigning(true);
    };
    return (
        <Page title={t("composer.approval")}>
            <div className="al-form al-narrow">
                {choice}
                <ChangedKeys document={setup.documents.find(({ id }) => id === policy.id)} />
                <Select
                    label={t("approvals.room")}
                    value={form.room}
                    options={[["", "—"], ...rooms.map(({ id, name }) => [id, name] as const)]}
                    onChange={(room) => change({ room })}
                />
                <p className="sm muted">{t("approvals.roomHint")}</p>
                {fields}
                <LoadedHint to={[form.room]} texts={[form.title, form.text]} />
                <div>
                    <Button
                        variant="primary"
                        disabled={!visibleText(form.title).trim() || !rooms.some(({ id }) => id === form.room)}
                        onClick={() => void review()}
                    >
                        {t("approvals.reviewAndSign")}
                    </Button>
                </div>
            </div>
            {signing && draft && <AskDialog draft={draft} onClose={() => setSigning(false)} />}
        </Page>
    );
}

function AskDialog({ draft, onClose }: { draft: Draft; onClose: () => void }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const me = useClient().session.userId;
    const policy = decode<Policy>(draft.policy);
    const { value: present, error } = useServerData(alertsApiOf, ["approvers in a room", draft.roomId], () =>
        approvals.membersOf(draft.roomId),
    );
    const absent = approversOf(policy).filter((user) => present && !present.includes(user));
    const enough = policy.groups.every(
        ({ members, needed }) => members.filter((user) => user !== me && !absent.includes(user)).length >= needed,
    );
    const route: Route = { page: "approvals", section: "request", item: draft.id };
    const submit = async (): Promise<void> => {
        await approvals.ask(draft, t("approvals.footer", { link: location.origin + formatRoute(route) }));
        router.go(route, "replace");
    };
    return (
        <SignDialog
            title={t("composer.approval")}
            label={t("approvals.signAndSend")}
            disabled={!present || !enough}
            submit={submit}
            onClose={onClose}
        >
            <p className="sm muted">{t("approvals.final")}</p>
            <div className="card al-box">
                <SignedText content={draft.content} />
            </div>
            {absent.length > 0 && (
                <div className="al-note urgent">
                    <p>{t("approvals.absent")}</p>
                    <ul>
                        {absent.map((id) => (
                            <li key={id}>
                                <Signer id={id} />
                            </li>
                        ))}
                    </ul>
                </div>
            )}
            <ErrorLine error={enough ? error : "approvals.tooFew"} />
        </SignDialog>
    );
}

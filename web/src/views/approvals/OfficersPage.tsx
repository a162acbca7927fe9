/** The key officers and auditors, and the trust file. */
import { useState } from "react";
import {
    OFFICERS,
    currentDocuments,
    decode,
    encode,
    type Policy,
    type Schemas,
} from "../../client/approvals/statements.ts";
import { Button } from "../../design/Button.tsx";
import { useAlertAction } from "../data/useAlerts.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { saveFile } from "../timeline/saveFile.ts";
import { useTranslation } from "../useTranslation.ts";
import { DocumentFacts, Proposal, VersionDialog, type Version } from "./documents.tsx";
import { Page, PeopleField } from "./forms.tsx";
import { ChangedKeys } from "./parts.tsx";
import { SetupSteps } from "./SetupSteps.tsx";
import { useApprovals } from "./useApprovals.ts";

export function OfficersPage({ setup }: { setup: Schemas["Setup"] }) {
    const t = useTranslation();
    const [editing, setEditing] = useState(false);
    const document = setup.documents.find(({ id }) => id === OFFICERS);
    const { list, policies } = currentDocuments(setup);
    const exportTrust = (): void => {
        const versions = Object.fromEntries(policies.map(decode<Policy>).map(({ id, version }) => [id, version]));
        saveFile(
            new Blob([JSON.stringify({ officers: list?.officers, policies: versions }, null, 2)]),
            "officers.json",
        );
    };
    const canEdit = setup.can_propose_officers && !document?.proposal && !editing;
    return (
        <Page
            title={t("approvals.officers")}
            actions={
                canEdit && (
                    <Button onClick={() => setEditing(true)}>
                        {t(list ? "alerts.change" : "approvals.chooseOfficers")}
                    </Button>
                )
            }
        >
            <p className="al-narrow">
                {t("approvals.officersHint")} {!list && t("approvals.notSetUp")}
            </p>
            {editing && (
                <Editor setup={setup} version={(document?.version ?? 0) + 1} onClose={() => setEditing(false)} />
            )}
            {document && <Proposal setup={setup} document={document} />}
            {list && document?.current && (
                <div className="card al-box al-narrow">
                    <ChangedKeys document={document} />
                    <DocumentFacts id={OFFICERS} payload={document.current.payload} />
                    <p className="sm muted">{t("approvals.trustHint")}</p>
                    <div>
                        <Button onClick={exportTrust}>{t("approvals.exportTrust")}</Button>
                    </div>
                </div>
            )}
            <SetupSteps setup={setup} />
        </Page>
    );
}

function Editor({ setup, version, onClose }: { setup: Schemas["Setup"]; version: number; onClose: () => void }) {
    const t = useTranslation();
    const approvals = useApprovals();
    const action = useAlertAction();
    const { list } = currentDocuments(setup);
    const [form, setForm] = useState({
        version,
        officers: list?.officers.map(({ user_id }) => user_id) ?? [],
        auditors: list?.auditors ?? [],
    });
    const [missing, setMissing] = useState("");
    const [signing, setSigning] = useState<Version | null>(null);
    const review = async (): Promise<void> => {
        const officers = (await Promise.all(form.officers.map(approvals.key))).map(({ user_id, key }) => ({
            user_id,
            key,
        }));
        const without = officers.filter(({ key }) => !key).map(({ user_id }) => user_id);
        setMissing(without.join(", "));
        if (without.length === 0) setSigning({ id: OFFICERS, payload: encode({ ...form, officers }) });
    };
    return (
        <div className="card al-box al-narrow">
            <h2>{t("approvals.officers")}</h2>
            <PeopleField
                add={t("approvals.addOfficer")}
                people={form.officers}
                onChange={(officers) => setForm({ ...form, officers })}
            />
            <h2>{t("approvals.auditors")}</h2>
            <PeopleField
                add={t("approvals.addAuditor")}
                people={form.auditors}
                onChange={(auditors) => setForm({ ...form, auditors })}
            />
            {missing && <ErrorText text={t("approvals.noKey", { people: missing })} />}
            {action.error && <ErrorText text={action.error} />}
            <div className="row wrap">
                <Button
                    variant="primary"
                    disabled={action.busy || form.officers.length < 2}
                    onClick={() => action.run(review)}
                >
                    {t("approvals.propose")}
                </Button>
                <Button onClick={onClose}>{t("shell.cancel")}</Button>
            </div>
            {signing && (
                <VersionDialog setup={setup} version={signing} onDone={onClose} onClose={() => setSigning(null)} />
            )}
        </div>
    );
}

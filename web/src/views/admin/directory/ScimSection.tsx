/** The address and tokens for SCIM, and the requests that were refused. */
import { Ban } from "lucide-react";
import { type FormEvent, useId, useState } from "react";
import type { ScimState, ScimToken } from "../../../client/directory/directory.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { formatCount, formatDateTime } from "../../../model/admin/format.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { CopyField } from "../parts/CopyField.tsx";
import { StatusSummary } from "../parts/StatusSummary.tsx";
import { Table } from "../parts/Table.tsx";
import { useAdminApi } from "../parts/useAdminApi.ts";
import { Problems } from "./Problems.tsx";

interface Props {
    scim: ScimState;
    onChange: () => void;
}

export function ScimSection({ scim, onChange }: Props) {
    const t = useTranslation();
    const [creating, setCreating] = useState(false);
    return (
        <section className="dir-section" aria-label="SCIM">
            <div className="row">
                <h2 className="grow">SCIM</h2>
                <Button size="small" onClick={() => setCreating(true)}>
                    {t("adminDirectory.createToken")}
                </Button>
            </div>
            <p className="sm muted adm-about">{t("adminDirectory.scimAbout")}</p>
            <Status scim={scim} onChange={onChange} />
            <Problems source="scim" problems={scim.problems} count={scim.problems.length} onChange={onChange} />
            {scim.tokens.length > 0 && <Tokens scim={scim} onChange={onChange} />}
            {creating && <TokenDialog url={scim.url} onDone={onChange} onClose={() => setCreating(false)} />}
        </section>
    );
}

function Status({ scim, onChange }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const [allowing, setAllowing] = useState(false);
    const isStopped = scim.problems.some(({ kind }) => kind === "too_many_locks" || kind === "too_many_removals");
    const counts = { people: formatCount(scim.people, language), groups: formatCount(scim.groups, language) };
    const until = scim.unlimited_until_ms;
    return (
        <>
            {scim.people > 0 && (
                <StatusSummary
                    tone={isStopped ? "urgent" : "ok"}
                    title={isStopped ? t("adminDirectory.scimStopped") : t("adminDirectory.counts", counts)}
                    text={
                        until === null
                            ? t("adminDirectory.limit")
                            : t("adminDirectory.unlimited", { time: formatDateTime(until, language) })
                    }
                    step={
                        isStopped && (
                            <Button size="small" onClick={() => setAllowing(true)}>
                                {t("adminDirectory.allow")}
                            </Button>
                        )
                    }
                />
            )}
            {allowing && (
                <ActionDialog
                    title={t("adminDirectory.allowTitle")}
                    effect={t("adminDirectory.allowText")}
                    confirmLabel={t("adminDirectory.allow")}
                    doneMessage={t("adminDirectory.confirmed")}
                    irreversible
                    run={(reason) => admin.call("post", "/directory/confirm", { body: { source: "scim", reason } })}
                    onDone={onChange}
                    onClose={() => setAllowing(false)}
                />
            )}
        </>
    );
}

function Tokens({ scim, onChange }: Props) {
    const t = useTranslation();
    const language = useLanguage();
    const admin = useAdminApi();
    const [revoking, setRevoking] = useState<ScimToken | null>(null);
    return (
        <>
            <CopyField text={scim.url} label={t("adminDirectory.url")} />
            <Table
                label={t("adminDirectory.token")}
                rows={scim.tokens}
                keyOf={(one) => one.token_id}
                columns={[
                    { head: t("adminDirectory.token"), cell: (one) => <span className="b">{one.name}</span> },
                    {
                        head: t("adminDirectory.created"),
                        named: true,
                        cell: (one) => formatDateTime(one.created_at_ms, language),
                    },
                ]}
                actionHead={t("adminTokens.end")}
                action={(one) => (
                    <IconButton label={t("adminTokens.endThis", { token: one.name })} onClick={() => setRevoking(one)}>
                        <Ban className="i" aria-hidden="true" />
                    </IconButton>
                )}
            />
            {revoking && (
                <ActionDialog
                    title={t("adminTokens.endThis", { token: revoking.name })}
                    effect={t("adminDirectory.revokeText")}
                    confirmLabel={t("adminTokens.end")}
                    doneMessage={t("adminDirectory.revoked")}
                    run={(reason) =>
                        admin.call("delete", "/directory/tokens/{token_id}", {
                            path: { token_id: revoking.token_id },
                            body: { reason },
                        })
                    }
                    onDone={onChange}
                    onClose={() => setRevoking(null)}
                />
            )}
        </>
    );
}

function TokenDialog({ url, onDone, onClose }: { url: string; onDone: () => void; onClose: () => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const form = useId();
    const action = useAsyncAction();
    const [name, setName] = useState("");
    const [token, setToken] = useState<string | null>(null);
    const create = async (): Promise<void> => {
        setToken((await admin.call("post", "/directory/tokens", { body: { name } })).token);
        onDone();
    };
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        if (!action.busy && name.trim() !== "") void action.run(create);
    };
    const footer = token ? (
        <Button key="close" variant="primary" onClick={onClose}>
            {t("shell.close")}
        </Button>
    ) : (
        <Button type="submit" form={form} variant="primary" busy={action.busy} disabled={name.trim() === ""}>
            {t("adminDirectory.createToken")}
        </Button>
    );
    return (
        <Dialog title={t("adminDirectory.createToken")} closeLabel={t("shell.close")} onClose={onClose} footer={footer}>
            {token ? (
                <div className="stack">
                    <p role="status">{t("adminDirectory.tokenText")}</p>
                    <CopyField text={url} label={t("adminDirectory.url")} />
                    <CopyField text={token} label={t("adminDirectory.token")} />
                </div>
            ) : (
                <form id={form} className="stack" onSubmit={submit}>
                    <Field
                        label={t("adminDirectory.tokenName")}
                        name="name"
                        hint={t("adminDirectory.tokenHint")}
                        value={name}
                        maxLength={60}
                        onChange={(event) => setName(event.target.value)}
                    />
                    <ErrorLine error={action.error} />
                </form>
            )}
        </Dialog>
    );
}

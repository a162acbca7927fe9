/** Chooses the recovery officers, who together restore lost messages. */
import { X } from "lucide-react";
import { useEffect, useState } from "react";
import type { Person, Settings } from "../../../client/admin/admin.ts";
import { recoveryOf } from "../../../client/encryption/recovery/recovery.ts";
import { CONSENTS_NEEDED, OFFICERS_MAX } from "../../../model/recovery.ts";
import { Button, IconButton } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { Switch } from "../../../design/Switch.tsx";
import { useClient } from "../../ClientContext.ts";
import { useTranslation } from "../../useTranslation.ts";
import { ActionDialog } from "../parts/ActionDialog.tsx";
import { PersonCell } from "../parts/PersonCell.tsx";
import { useAdminApi, useDebounced, usePagedList } from "../parts/useAdminApi.ts";
import { useServerData } from "../../data/useServerData.ts";
import { adminApiOf } from "../../../client/admin/admin.ts";
import { logged } from "../../../model/failureLog.ts";

type Officer = Pick<Person, "user_id"> & Partial<Person>;

const RESULTS_MAX = 5;

export function OfficersForm({ stored, onSaved }: { stored: Settings; onSaved: (settings: Settings) => void }) {
    const t = useTranslation();
    const admin = useAdminApi();
    const recovery = recoveryOf(useClient());
    const known = useServerData(adminApiOf, ["recovery officers", stored.recovery_officers], (api) =>
        Promise.all(
            stored.recovery_officers.map(
                async (id) => (await api.call("get", "/people/{user_id}", { path: { user_id: id } })).person,
            ),
        ),
    ).value;
    const [officers, setOfficers] = useState<Officer[]>([]);
    const [required, setRequired] = useState(stored.recovery_required);
    const [checked, setChecked] = useState(false);
    const [saving, setSaving] = useState(false);
    const reset = (): void => {
        setOfficers(stored.recovery_officers.map((id) => ({ user_id: id })));
        setRequired(stored.recovery_required);
        setChecked(false);
    };
    useEffect(reset, [stored]);
    const ids = officers.map((one) => one.user_id).sort();
    const changed = ids.join() !== [...stored.recovery_officers].sort().join() || required !== stored.recovery_required;
    const tooFew = officers.length > 0 && officers.length < CONSENTS_NEEDED;
    return (
        <section className="stack settings-form" aria-labelledby="officers-title">
            <h2 id="officers-title">{t("adminRecovery.title")}</h2>
            <p className="muted sm">{t("adminRecovery.text")}</p>
            {officers.length > 0 && (
                <ul className="adm-officers">
                    {officers.map((officer) => {
                        const { user_id: id } = officer;
                        const { display_name: name, avatar_url: mxc } =
                            known?.find((one) => one.user_id === id) ?? officer;
                        return (
                            <li key={id} className="row">
                                <PersonCell id={id} name={name} mxc={mxc} />
                                <IconButton
                                    label={t("adminRecovery.remove", { name: name ?? id })}
                                    onClick={() => setOfficers(officers.filter((one) => one.user_id !== id))}
                                >
                                    <X className="i" aria-hidden="true" />
                                </IconButton>
                            </li>
                        );
                    })}
                </ul>
            )}
            {officers.length < OFFICERS_MAX && (
                <OfficerSearch chosen={ids} onChoose={(person) => setOfficers([...officers, person])} />
            )}
            {checked && tooFew && (
                <p className="field-error critical ct" role="alert">
                    {t("adminRecovery.tooFew")}
                </p>
            )}
            <Switch
                label={t("adminRecovery.required")}
                hint={t("adminRecovery.requiredHint")}
                checked={required}
                onChange={setRequired}
            />
            <div className="row">
                <Button
                    variant="primary"
                    disabled={!changed}
                    onClick={() => {
                        setChecked(true);
                        setSaving(!tooFew);
                    }}
                >
                    {t("admin.save")}
                </Button>
                {changed && (
                    <Button variant="plain" onClick={reset}>
                        {t("adminSettings.discard")}
                    </Button>
                )}
            </div>
            {saving && (
                <ActionDialog
                    title={t("adminRecovery.saveTitle")}
                    effect={t(officers.length > 0 ? "adminRecovery.effect" : "adminRecovery.effectOff")}
                    confirmLabel={t("admin.save")}
                    doneMessage={t("adminRecovery.saved")}
                    run={async (reason) =>
                        onSaved(
                            await admin.call("patch", "/settings", {
                                body: { recovery_officers: ids, recovery_required: required, reason },
                            }),
                        )
                    }
                    onDone={() => void recovery.update().catch(logged("OfficersForm"))}
                    onClose={() => setSaving(false)}
                />
            )}
        </section>
    );
}

function OfficerSearch({ chosen, onChoose }: { chosen: readonly string[]; onChoose: (person: Officer) => void }) {
    const t = useTranslation();
    const [text, setText] = useState("");
    const wanted = useDebounced(text.trim());
    const { list } = usePagedList<Person>(wanted, (admin, from) =>
        admin.call("get", "/people", { query: { search: wanted, from } }),
    );
    const able = (one: Person): boolean => !one.deactivated && !one.guest && !chosen.includes(one.user_id);
    const found = wanted === "" ? [] : list.rows.filter(able).slice(0, RESULTS_MAX);
    return (
        <>
            <Field
                label={t("adminRecovery.add")}
                name="officer"
                hint={t("adminRecovery.addHint")}
                autoComplete="off"
                spellCheck={false}
                value={text}
                onChange={(event) => setText(event.target.value)}
            />
            {found.length > 0 && (
                <ul className="found">
                    {found.map((person) => (
                        <li key={person.user_id}>
                            <button
                                type="button"
                                className="prow"
                                onClick={() => {
                                    onChoose(person);
                                    setText("");
                                }}
                            >
                                <PersonCell id={person.user_id} name={person.display_name} mxc={person.avatar_url} />
                            </button>
                        </li>
                    ))}
                </ul>
            )}
        </>
    );
}

/** Adds the registration that a bridge has generated, or creates one. */
import { useId, useState, type FormEvent } from "react";
import { InvalidRegistration, type BridgesApi } from "../../../client/appservices/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Dialog } from "../../../design/Dialog.tsx";
import { Field } from "../../../design/Field.tsx";
import { Segmented } from "../../../design/Segmented.tsx";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { saveFile } from "../import/saveFile.ts";
import { CopyField } from "../parts/CopyField.tsx";

interface AddBridgeProps {
    api: BridgesApi;
    onDone: () => void;
    onClose: () => void;
}

export function AddBridgeDialog({ api, onDone, onClose }: AddBridgeProps) {
    const t = useTranslation();
    const form = useId();
    const action = useAsyncAction();
    const [mode, setMode] = useState<"paste" | "create">("paste");
    const [name, setName] = useState("");
    const [pasted, setPasted] = useState("");
    const [id, setId] = useState("");
    const [url, setUrl] = useState("");
    const [refusal, setRefusal] = useState<string | null>(null);
    const [created, setCreated] = useState<string | null>(null);
    const add = async (): Promise<void> => {
        setRefusal(null);
        try {
            if (mode === "create") {
                setCreated((await api.create({ id, name, url: url.trim() || null })).registration);
            } else {
                await api.add(pasted, name);
                onClose();
            }
            onDone();
        } catch (error) {
            if (!(error instanceof InvalidRegistration)) throw error;
            setRefusal(error.message);
        }
    };
    const submit = (event: FormEvent): void => {
        event.preventDefault();
        if (!action.busy) void action.run(add);
    };
    if (created) return <CreatedDialog id={id} registration={created} onClose={onClose} />;
    return (
        <Dialog
            title={t("adminBridges.addTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button variant="primary" type="submit" form={form} busy={action.busy}>
                        {t("adminBridges.add")}
                    </Button>
                </>
            }
        >
            <form id={form} className="stack act-form" onSubmit={submit}>
                <Segmented
                    label={t("adminBridges.registration")}
                    value={mode}
                    onChange={setMode}
                    options={[
                        { value: "paste", label: t("adminBridges.paste") },
                        { value: "create", label: t("adminBridges.create") },
                    ]}
                />
                <Field
                    label={t("adminBridges.name")}
                    hint={t("adminBridges.nameHint")}
                    name="name"
                    required
                    autoComplete="off"
                    maxLength={60}
                    value={name}
                    onChange={(event) => setName(event.target.value)}
                />
                {mode === "paste" ? (
                    <div className="field">
                        <label className="lab" htmlFor={`${form}-yaml`}>
                            {t("adminBridges.registration")}
                        </label>
                        <textarea
                            id={`${form}-yaml`}
                            className="in mono bridge-yaml"
                            rows={9}
                            required
                            spellCheck={false}
                            autoComplete="off"
                            aria-describedby={`${form}-hint`}
                            value={pasted}
                            onChange={(event) => setPasted(event.target.value)}
                        />
                        <p className="hint" id={`${form}-hint`}>
                            {t("adminBridges.pasteHint")}
                        </p>
                    </div>
                ) : (
                    <>
                        <Field
                            label={t("adminBridges.id")}
                            hint={t("adminBridges.idHint")}
                            name="id"
                            required
                            pattern="[a-z0-9\-]+"
                            autoComplete="off"
                            maxLength={32}
                            value={id}
                            onChange={(event) => setId(event.target.value)}
                        />
                        <Field
                            label={t("adminBridges.url")}
                            hint={t("adminBridges.urlHint")}
                            name="url"
                            type="url"
                            autoComplete="off"
                            maxLength={255}
                            value={url}
                            onChange={(event) => setUrl(event.target.value)}
                        />
                    </>
                )}
                {refusal && <ErrorText text={t("adminBridges.refused", { reason: refusal })} />}
                <ErrorLine error={action.error} />
            </form>
        </Dialog>
    );
}

function CreatedDialog({ id, registration, onClose }: { id: string; registration: string; onClose: () => void }) {
    const t = useTranslation();
    return (
        <Dialog
            wide
            title={t("adminBridges.createdTitle")}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={() => saveFile(`${id}-registration.yaml`, registration, "application/yaml")}>
                        {t("adminBridges.save")}
                    </Button>
                    <Button variant="primary" onClick={onClose}>
                        {t("adminPeople.finished")}
                    </Button>
                </>
            }
        >
            <p>{t("adminBridges.createdText")}</p>
            <div className="bridge-yaml">
                <CopyField text={registration} label={t("adminBridges.registration")} />
            </div>
        </Dialog>
    );
}

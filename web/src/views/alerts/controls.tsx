/** Controls that the forms of alerts share. */
import { useId, useState, type ReactNode } from "react";
import type { Schemas, AlertsApi } from "../../client/alerts/api.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { Name } from "../../design/Name.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorText } from "../ErrorLine.tsx";
import { FormButtons } from "../FormButtons.tsx";
import { PersonSelect } from "../people/PersonSelect.tsx";
import { useColleague } from "../people/usePeople.ts";
import { useTranslation } from "../useTranslation.ts";
import { useAlertAction } from "./useAlerts.ts";

interface SelectProps<T> {
    label: string;
    value: T;
    options: readonly (readonly [value: T, label: string])[];
    onChange: (value: T) => void;
}

export function Select<T>({ label, value, options, onChange }: SelectProps<T>) {
    const id = useId();
    return (
        <div className="field">
            <label htmlFor={id}>{label}</label>
            <select
                id={id}
                className="in"
                value={String(value)}
                onChange={(event) => onChange(options[event.target.selectedIndex]![0])}
            >
                {options.map(([value, label]) => (
                    <option key={String(value)} value={String(value)}>
                        {label}
                    </option>
                ))}
            </select>
        </div>
    );
}

export function Checkbox(props: { label: string; checked: boolean; onChange: (checked: boolean) => void }) {
    return (
        <label className="al-check">
            <input type="checkbox" checked={props.checked} onChange={(event) => props.onChange(event.target.checked)} />
            {props.label}
        </label>
    );
}

interface FormDialogProps {
    title: string;
    /** What the form does. */
    label: string;
    critical?: boolean;
    disabled?: boolean;
    submit: (api: AlertsApi) => Promise<unknown>;
    onClose: () => void;
    children?: ReactNode;
}

/** A dialog that closes when its request has succeeded. */
export function FormDialog({ title, submit, onClose, children, ...button }: FormDialogProps) {
    const t = useTranslation();
    const id = useId();
    const action = useAlertAction();
    return (
        <Dialog
            title={title}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={<FormButtons form={id} busy={action.busy} onCancel={onClose} {...button} />}
        >
            <form
                id={id}
                className="al-form"
                onSubmit={(event) => {
                    event.preventDefault();
                    event.stopPropagation();
                    action.run((api) => submit(api).then(onClose));
                }}
            >
                {children}
                {action.error && <ErrorText text={action.error} />}
            </form>
        </Dialog>
    );
}

/** A button that asks for a person. */
export function PersonButton({ label, onChoose }: { label: string; onChoose: (person: Schemas["Person"]) => void }) {
    const t = useTranslation();
    const [words, setWords] = useState<string | null>(null);
    return (
        <>
            <Button onClick={() => setWords("")}>{label}</Button>
            {words !== null && (
                <Dialog title={label} closeLabel={t("shell.close")} onClose={() => setWords(null)}>
                    <PersonSelect
                        label={t("alerts.person")}
                        words={words}
                        onWords={setWords}
                        onChoose={({ id, name }) => {
                            setWords(null);
                            onChoose({ user_id: id, name });
                        }}
                    />
                </Dialog>
            )}
        </>
    );
}

export function PersonName({ id }: { id: string }) {
    const me = useStore(useClient().me);
    return <Name of={useColleague(id)?.name ?? (id === me.id ? me.name : id)} />;
}

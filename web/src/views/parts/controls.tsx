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
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { durationText } from "./alertLabels.ts";
import { useAlertAction } from "../data/useAlerts.ts";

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

export function DurationSelect({
    usual,
    ...props
}: {
    label: string;
    value: number;
    usual: number[];
    onChange: (seconds: number) => void;
}) {
    const language = useLanguage();
    const all = [...new Set([...usual, props.value])].sort((one, other) => one - other);
    return <Select {...props} options={all.map((seconds) => [seconds, durationText(seconds, language)] as const)} />;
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

/** A button that deletes something after a confirmation. */
export function ConfirmButton(props: Pick<FormDialogProps, "label" | "critical" | "submit" | "children">) {
    const [asking, setAsking] = useState(false);
    return (
        <>
            <Button size="small" onClick={() => setAsking(true)}>
                {props.label}
            </Button>
            {asking && <FormDialog title={props.label} critical onClose={() => setAsking(false)} {...props} />}
        </>
    );
}

interface PersonButtonProps {
    label: string;
    /** Whether users can choose themselves. */
    withMe?: boolean;
    onChoose: (person: Schemas["Person"]) => void;
}

/** A button that asks for a person. */
export function PersonButton({ label, withMe, onChoose }: PersonButtonProps) {
    const t = useTranslation();
    const [words, setWords] = useState<string | null>(null);
    const me = useStore(useClient().me);
    const choose = ({ id, name }: { id: string; name: string }): void => {
        setWords(null);
        onChoose({ user_id: id, name });
    };
    return (
        <>
            <Button onClick={() => setWords("")}>{label}</Button>
            {words !== null && (
                <Dialog title={label} closeLabel={t("shell.close")} onClose={() => setWords(null)}>
                    <PersonSelect label={t("alerts.person")} words={words} onWords={setWords} onChoose={choose} />
                    {withMe && <Button onClick={() => choose(me)}>{t("alerts.myself")}</Button>}
                </Dialog>
            )}
        </>
    );
}

export function PersonName({ id }: { id: string }) {
    const me = useStore(useClient().me);
    return <Name of={useColleague(id)?.name ?? (id === me.id ? me.name : id)} />;
}

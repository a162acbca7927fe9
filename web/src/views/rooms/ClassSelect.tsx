/** The class of a new room. Nothing is shown on a server without classes. */
import { useId } from "react";
import { useTranslation } from "../useTranslation.ts";
import { useClasses, useClassRules } from "./classRules.ts";

export function ClassSelect({ value, onChange }: { value: string; onChange: (id: string) => void }) {
    const t = useTranslation();
    const id = useId();
    const classes = useClasses();
    const describe = useClassRules();
    if (classes.length === 0) return null;
    const chosen = classes.find(({ class_id }) => class_id === value);
    return (
        <div className="field">
            <label htmlFor={id}>{t("classes.label")}</label>
            <select
                id={id}
                className="in"
                aria-describedby={chosen && `${id}-hint`}
                value={value}
                onChange={(event) => onChange(event.target.value)}
            >
                <option value="">{t("classes.none")}</option>
                {classes.map((one) => (
                    <option key={one.class_id} value={one.class_id}>
                        {one.class.name}
                    </option>
                ))}
            </select>
            {chosen && (
                <p className="hint" id={`${id}-hint`}>
                    {describe(chosen.class)}
                </p>
            )}
        </div>
    );
}

/** The title and text of an alert, in one language. */
import type { Plan } from "../../../client/alerts/api.ts";
import { TEXT_CHARS_MAX, TITLE_CHARS_MAX } from "../../../client/alerts/translations.ts";
import { Field } from "../../../design/Field.tsx";
import { useTranslation } from "../../useTranslation.ts";

type Wording = Pick<Plan, "title" | "text" | "language">;

export function WordingFields<T extends Wording>({
    value,
    required,
    onChange,
}: {
    value: T;
    required?: boolean;
    onChange: (value: T) => void;
}) {
    const t = useTranslation();
    return (
        <>
            <Field
                label={t("alerts.title")}
                lang={value.language}
                required={required}
                maxLength={TITLE_CHARS_MAX}
                value={value.title}
                onChange={(event) => onChange({ ...value, title: event.target.value })}
            />
            <label className="field">
                <span className="lab">{t("alerts.text")}</span>
                <textarea
                    className="in"
                    lang={value.language}
                    rows={3}
                    maxLength={TEXT_CHARS_MAX}
                    value={value.text}
                    onChange={(event) => onChange({ ...value, text: event.target.value.replaceAll("\t", " ") })}
                />
            </label>
        </>
    );
}

/** How many people an audience reaches, and who cannot be reached at all. */
import { Fragment } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Name } from "../../../design/Name.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import type { Resource } from "../useAlerts.ts";

export function Reach({ preview }: { preview: Resource<Schemas["Preview"]> }) {
    const t = useTranslation();
    const { value, error } = preview;
    if (!value) return <ErrorLine error={error} />;
    const rows = [
        ["alerts.recipients", value.recipients],
        ["alerts.withDevice", value.with_device],
        ["alerts.withEmail", value.with_email],
        ["alerts.withSms", value.with_sms],
        ...(value.with_voice > 0 ? ([["alerts.withVoice", value.with_voice]] as const) : []),
    ] as const;
    return (
        <>
            <dl className="kv">
                {rows.map(([label, count]) => (
                    <Fragment key={label}>
                        <dt>{t(label)}</dt>
                        <dd className="b">{count}</dd>
                    </Fragment>
                ))}
            </dl>
            {value.unreachable > 0 && (
                <details className="al-note urgent">
                    <summary>{t("alerts.unreachable", { count: value.unreachable })}</summary>
                    <ul>
                        {value.unreachable_people.map((person) => (
                            <li key={person.user_id}>
                                <Name of={person.name} />
                            </li>
                        ))}
                        {value.unreachable > value.unreachable_people.length && <li>…</li>}
                    </ul>
                </details>
            )}
        </>
    );
}

/** How many people an audience reaches, who cannot be reached at all, and why. */
import { Fragment } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Name } from "../../../design/Name.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { obstacleText, SITE_PROBLEM_LABELS } from "../../parts/alertLabels.ts";
import { AsOf } from "../offline/AsOf.tsx";
import { UnknownAtSite } from "../SiteGaps.tsx";
import type { ServerData } from "../../data/useServerData.ts";

export function Reach({ preview, isSilent }: { preview: ServerData<Schemas["Preview"]>; isSilent?: boolean }) {
    const t = useTranslation();
    const { value, error } = preview;
    if (!value) return <ErrorLine error={error} />;
    const rows = [
        ["alerts.recipients", value.recipients],
        ["alerts.withDevice", value.with_device],
        ["alerts.withEmail", value.with_email],
        ["alerts.withSms", value.with_sms],
        ...(value.with_voice > 0 && !isSilent ? ([["alerts.withVoice", value.with_voice]] as const) : []),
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
                    {value.obstacles.map((obstacle) => (
                        <p key={obstacleText(t, obstacle)} className="sm">
                            <b>{obstacle.count}</b> {obstacleText(t, obstacle)}
                        </p>
                    ))}
                    <ul>
                        {value.unreachable_people.map((person) => (
                            <li key={person.user_id}>
                                <Name of={person.name} />
                                <p className="sm">{person.obstacles.map((one) => obstacleText(t, one)).join(", ")}</p>
                            </li>
                        ))}
                        {value.unreachable > value.unreachable_people.length && <li>…</li>}
                    </ul>
                </details>
            )}
            {value.only_while_open > 0 && (
                <p className="al-note offline">{t("alerts.onlyWhileOpen", { count: value.only_while_open })}</p>
            )}
            {value.sites.map(({ server, name, unknown }) => (
                <UnknownAtSite key={server} site={name} unknown={unknown} />
            ))}
            {value.sites.map(
                ({ server, name, problem, copied_at }) =>
                    problem && (
                        <p key={server} className="al-note urgent">
                            <Name of={name} className="b" /> · {t(SITE_PROBLEM_LABELS[problem])}.{" "}
                            {copied_at && problem !== "not_allowed" ? (
                                <>
                                    {t(isSilent ? "alerts.siteFromCopySilent" : "alerts.siteFromCopy")}{" "}
                                    <AsOf time={copied_at} />.
                                </>
                            ) : (
                                t("alerts.siteNotCounted")
                            )}
                        </p>
                    ),
            )}
        </>
    );
}

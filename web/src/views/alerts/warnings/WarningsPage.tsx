/** Warnings of authorities: those that wait for an officer, and earlier ones. */
import { useEffect, useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { blanksOf, fillBlanks } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { AlertHead } from "../AlertCard.tsx";
import { Page } from "../../parts/Page.tsx";
import { AudienceField } from "../compose/AudienceField.tsx";
import { ConfirmButton } from "../../parts/controls.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { CAP_SEVERITY_LABELS, STATE_LABELS } from "./labels.ts";
import { useChoices } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";

const REFRESH_MS = 3_000;

const SOURCES = { page: "admin", section: "warnings" } as const;

export default function WarningsPage() {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    // For everybody else, this address only ever had the sources.
    const seesWarnings = roles?.officer || roles?.auditor;
    useEffect(() => {
        if (!seesWarnings) router.go(SOURCES, "replace");
    }, [seesWarnings]);

    return <Page title={t("alerts.warnings")}>{seesWarnings && <Warnings />}</Page>;
}

function Warnings() {
    const t = useTranslation();
    const [from, setFrom] = useState<number | null>(null);
    const { value, error } = useServerData(alertsApiOf, ["warnings", from], (api) => api.warnings(from), REFRESH_MS);
    const cards = (warnings?: Schemas["Warning"][]) =>
        warnings?.length === 0 ? (
            <p className="muted">{t("incidents.none")}</p>
        ) : (
            warnings?.map((warning) => <WarningCard key={warning.id} warning={warning} />)
        );
    return (
        <>
            <div className="card al-box al-narrow">
                <h2>{t("incidents.waiting")}</h2>
                <ErrorLine error={error} />
                {cards(value?.waiting)}
            </div>
            <div className="card al-box al-narrow">
                <h2>{t("incidents.received")}</h2>
                {from && <Button onClick={() => setFrom(null)}>{t("incidents.latest")}</Button>}
                {cards(value?.warnings)}
                {value?.next && <Button onClick={() => setFrom(value.next ?? null)}>{t("incidents.earlier")}</Button>}
            </div>
        </>
    );
}

function WarningCard({ warning }: { warning: Schemas["Warning"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const officer = useInbox()?.roles.officer;
    const waits = warning.state === "waiting";
    const title = warning.drill ? `${t("alerts.drillMark")} · ${warning.title}` : warning.title;
    const facts = [
        !waits && t(STATE_LABELS[warning.state]),
        t(CAP_SEVERITY_LABELS[warning.severity]),
        warning.area,
        warning.sender,
    ];
    return (
        <div className={`al-note al-form ${waits ? "info" : "offline"}`} role="group" aria-label={title}>
            <div>
                <b dir="auto">
                    {warning.state === "released" ? (
                        <Link to={{ page: "alerts", section: "board", item: warning.alert }}>{title}</Link>
                    ) : (
                        title
                    )}
                </b>
                <p className="sm al-text">{facts.filter(Boolean).join(" · ")}</p>
                <p className="sm">
                    {dateAndTime(warning.sent_at, language)} – {dateAndTime(warning.expires_at, language)}
                </p>
            </div>
            {waits && (
                <p className="al-text" dir="auto">
                    <span className="lines">{warning.text}</span>
                </p>
            )}
            {waits && warning.earlier_alerts.length > 0 && <b>{t("incidents.replaces")}</b>}
            {waits && officer && (
                <div className="row wrap">
                    <ConfirmButton
                        label={t(warning.drill ? "incidents.startDrill" : "incidents.release")}
                        submit={(api) => api.decideWarning(warning.id, true)}
                    >
                        <Preview warning={warning} />
                    </ConfirmButton>
                    <ConfirmButton
                        label={t("incidents.dismiss")}
                        submit={(api) => api.decideWarning(warning.id, false)}
                    >
                        <b>{title}</b>
                    </ConfirmButton>
                </div>
            )}
        </div>
    );
}

/** The alert that a warning becomes. The template of its source decides how serious it is, and whom it reaches. */
function Preview({ warning }: { warning: Schemas["Warning"] }) {
    const t = useTranslation();
    const choices = useChoices().value;
    const { value: plan } = useServerData(alertsApiOf, ["plan of a warning", warning.source], async (api) => {
        const template = (await api.capSources()).sources.find(({ id }) => id === warning.source)?.source.template;
        return (await api.templates()).templates.find(({ id }) => id === template)?.plan;
    });
    if (!plan) return <b>{warning.title}</b>;
    const filled = fillBlanks(plan, new Map(blanksOf(plan).map((name) => [name, warning.title])));
    const text = [warning.area, warning.text, filled.text].filter(Boolean).join("\n");
    return (
        <>
            <AlertHead of={{ severity: plan.severity, drill: warning.drill, title: warning.title, text }} />
            <span className="lab">{t("alerts.toWhom")}</span>
            <AudienceField audience={plan.steps[0]!.audience} choices={choices} />
        </>
    );
}

/** Warnings of authorities: those that wait for an officer, their sources, and earlier ones. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { exactTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { AlertPage } from "../AlertPage.tsx";
import { AudienceField } from "../compose/AudienceField.tsx";
import { ConfirmButton } from "../controls.tsx";
import { useInbox, useResource } from "../useAlerts.ts";
import { CapSources } from "./CapSources.tsx";
import { CAP_SEVERITY_LABELS, STATE_LABELS } from "./labels.ts";

const REFRESH_MS = 3_000;

export default function WarningsPage() {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    return (
        <AlertPage title={t("alerts.warnings")}>
            {roles?.officer || roles?.auditor ? <Warnings /> : <CapSources />}
        </AlertPage>
    );
}

function Warnings() {
    const t = useTranslation();
    const [from, setFrom] = useState<number | null>(null);
    const { value, error } = useResource(`${from}`, (api) => api.warnings(from), REFRESH_MS);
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
            <CapSources />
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
                    {exactTime(warning.sent_at, language)} – {exactTime(warning.expires_at, language)}
                </p>
            </div>
            {waits && (
                <p className="al-text" dir="auto">
                    {warning.text}
                </p>
            )}
            {waits && warning.earlier_alerts.length > 0 && <b>{t("incidents.replaces")}</b>}
            {waits && officer && (
                <div className="row wrap">
                    <ConfirmButton
                        label={t(warning.drill ? "incidents.startDrill" : "incidents.release")}
                        submit={(api) => api.decideWarning(warning.id, true)}
                    >
                        <b>{title}</b>
                        <Audience source={warning.source} />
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

/** Whom the alerts of a source reach first. */
function Audience({ source }: { source: string }) {
    const t = useTranslation();
    const choices = useResource("choices", (api) => api.choices()).value;
    const { value: audience } = useResource(source, async (api) => {
        const template = (await api.capSources()).sources.find(({ id }) => id === source)?.source.template;
        return (await api.templates()).templates.find(({ id }) => id === template)?.plan.steps[0]?.audience;
    });
    return (
        audience && (
            <>
                <span className="lab">{t("alerts.toWhom")}</span>
                <AudienceField audience={audience} choices={choices} />
            </>
        )
    );
}

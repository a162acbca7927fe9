/** The incidents that the user can see, and the templates that open new ones. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { router } from "../../router.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { Checkbox, ConfirmButton, FormDialog } from "../../parts/controls.tsx";
import { useInbox, useOpenIncidents, alertsApiOf } from "../../data/useAlerts.ts";
import { IncidentPage } from "./IncidentPage.tsx";
import { TemplateDialog } from "./TemplateDialog.tsx";
import { useIncidentTemplates } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { useStore } from "../../../design/useStore.ts";

type Listed = Schemas["ListedIncidentTemplate"];

const REFRESH_MS = 5_000;

export default function IncidentsPage({ id }: { id?: string }) {
    const t = useTranslation();
    if (id) return <IncidentPage id={id} />;
    return (
        <Page title={t("alerts.incidents")}>
            <IncidentList closed={false} />
            <Templates />
            <IncidentList closed />
        </Page>
    );
}

function IncidentList({ closed }: { closed: boolean }) {
    const t = useTranslation();
    const language = useLanguage();
    const [from, setFrom] = useState<number | null>(null);
    const { value, error } = useServerData(
        alertsApiOf,
        ["incidents", closed, from],
        (api) => api.incidents(closed, from),
        REFRESH_MS,
    );
    const stored = useStore(useOpenIncidents()).map(({ details }) => details.incident);
    const incidents = value?.incidents ?? (closed || from ? [] : stored);
    return (
        <div className="card al-box al-narrow">
            <h2>{t(closed ? "incidents.closedOnes" : "incidents.openOnes")}</h2>
            <ErrorLine error={error} />
            {value?.incidents.length === 0 && !value.next && !error && <p className="muted">{t("incidents.none")}</p>}
            {incidents.map(({ id, title, drill, opened_at }) => (
                <Link key={id} to={{ page: "alerts", section: "incidents", item: id }} className="card al-tile">
                    <span className="grow">
                        <b dir="auto">{drill ? `${t("alerts.drillMark")} · ${title}` : title}</b>
                        <br />
                        <span className="sm muted">{dateAndTime(opened_at, language)}</span>
                    </span>
                </Link>
            ))}
            {from && <Button onClick={() => setFrom(null)}>{t("incidents.latest")}</Button>}
            {value?.next && <Button onClick={() => setFrom(value.next ?? null)}>{t("incidents.earlier")}</Button>}
        </div>
    );
}

function Templates() {
    const t = useTranslation();
    const planner = useInbox()?.roles.planner;
    const { value, error } = useIncidentTemplates();
    const [editing, setEditing] = useState<Partial<Listed> | null>(null);
    const [opening, setOpening] = useState<Listed | null>(null);
    if (!planner && !value?.templates.length) return null;
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("alerts.templates")}</h2>
                {planner && <Button onClick={() => setEditing({})}>{t("incidents.newTemplate")}</Button>}
            </div>
            <p className="hint">{t("incidents.templatesHint")}</p>
            <ErrorLine error={error} />
            {value?.templates.map((one) => (
                <div key={one.id} className="al-form" role="group" aria-label={one.template.name}>
                    <b>{one.template.name}</b>
                    <div className="row wrap">
                        {one.can_open && (
                            <Button variant="primary" onClick={() => setOpening(one)}>
                                {t("incidents.open")}
                            </Button>
                        )}
                        {planner && (
                            <Button size="small" onClick={() => setEditing(one)}>
                                {t("onCall.edit")}
                            </Button>
                        )}
                        {planner && (
                            <ConfirmButton
                                label={t("onCall.delete")}
                                submit={(api) => api.deleteIncidentTemplate(one.id)}
                            >
                                <b>{one.template.name}</b>
                            </ConfirmButton>
                        )}
                    </div>
                </div>
            ))}
            {editing && <TemplateDialog id={editing.id} initial={editing.template} onClose={() => setEditing(null)} />}
            {opening && <OpenDialog listed={opening} onClose={() => setOpening(null)} />}
        </div>
    );
}

function OpenDialog({ listed, onClose }: { listed: Listed; onClose: () => void }) {
    const t = useTranslation();
    const [id] = useState(() => crypto.randomUUID().slice(-12));
    const [title, setTitle] = useState(listed.template.name);
    const [drill, setDrill] = useState(false);
    const called = listed.template.roles.filter((role) => role.rota).map((role) => role.name);
    const open = async (api: AlertsApi): Promise<void> => {
        await api.openIncident(id, { template: listed.id, title, drill });
        router.go({ page: "alerts", section: "incidents", item: id });
    };
    return (
        <FormDialog
            title={listed.template.name}
            label={t(drill ? "incidents.startDrill" : "incidents.open")}
            critical={!drill}
            submit={open}
            onClose={onClose}
        >
            <Field
                label={t("alerts.title")}
                required
                maxLength={80}
                value={title}
                onChange={(event) => setTitle(event.target.value)}
            />
            {called.length > 0 && <p>{t("incidents.calls", { roles: called.join(", ") })}</p>}
            <Checkbox label={t("alerts.drill")} checked={drill} onChange={setDrill} />
        </FormDialog>
    );
}

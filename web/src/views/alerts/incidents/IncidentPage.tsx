/** An incident: when the next update is due, its roles, checklist and timeline, and finally its report. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { Name } from "../../../design/Name.tsx";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { dateAndTime } from "../../../model/time.ts";
import { useClient } from "../../ClientContext.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { saveFile } from "../../admin/import/saveFile.ts";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { MeetingButton } from "../MeetingButton.tsx";
import { Page } from "../../parts/Page.tsx";
import { SecretField } from "../../parts/SecretField.tsx";
import { PersonButton } from "../../parts/controls.tsx";
import { useAlertAction, useInbox, useOpenIncidents, useQueue, alertsApiOf } from "../../data/useAlerts.ts";
import { Deadlines } from "./Deadlines.tsx";
import { EntryButton } from "./EntryButton.tsx";
import { useChange } from "./useChange.ts";
import { useServerData } from "../../data/useServerData.ts";
import { useStore } from "../../../design/useStore.ts";
import { StaleNote } from "../offline/AsOf.tsx";
import { useConnectionStatus } from "../../state/connection.ts";

type Details = Schemas["IncidentDetails"];

const REFRESH_MS = 2_000;
const FORMATS = { html: "text/html", csv: "text/csv", json: "application/json" };
const KIND_LABELS: Record<Schemas["EntryKind"], TranslationKey> = {
    update: "incidents.update",
    note: "incidents.note",
    message: "incidents.message",
    task_added: "incidents.taskAdded",
    task_done: "incidents.taskDone",
    task_open: "incidents.taskOpen",
    task_assigned: "incidents.taskAssigned",
    role_assigned: "incidents.roleAssigned",
    role_vacant: "incidents.roleVacant",
    closed: "incidents.closed",
};

/** The stored copy stands in for the server, and is the first to know of a confirmed tick. */
function useIncident(id: string, from: number | null) {
    const incidents = useOpenIncidents();
    const isOffline = useConnectionStatus().state === "offline";
    const copy = useStore(incidents).find(({ details }) => details.incident.id === id);
    const load = (api: AlertsApi) => (from ? api.incident(id, from) : incidents.load(id));
    const { value, error } = useServerData(alertsApiOf, ["incident", id, from], load, REFRESH_MS);

    return {
        value: from ? (value ?? copy?.details) : (copy?.details ?? value),
        error,
        staleSince: error || isOffline ? copy?.receivedAt : undefined,
    };
}

export function IncidentPage({ id }: { id: string }) {
    const t = useTranslation();
    const language = useLanguage();
    const [from, setFrom] = useState<number | null>(null);
    const { value, error, staleSince } = useIncident(id, from);
    if (!value)
        return (
            <Page title={t("alerts.incidents")}>
                <ErrorLine error={error} />
            </Page>
        );
    const { incident } = value;
    const details: Details = incident.closed_at ? { ...value, right: "read" } : value;
    const due = incident.update_due_at;
    const overdue = !!due && due < Date.now();
    return (
        <Page
            title={incident.drill ? `${t("alerts.drillMark")} · ${incident.title}` : incident.title}
            subtitle={
                <p className="sm muted">
                    <Name of={incident.opened_by.name} /> · {dateAndTime(incident.opened_at, language)}
                </p>
            }
            actions={
                <>
                    <BoardLink incident={incident} />
                    {incident.room_id && (
                        <Link to={{ page: "chats", room: incident.room_id }} className="btn">
                            {t("incidents.room")}
                        </Link>
                    )}
                    {details.right !== "read" && <MeetingButton open={(api) => api.openIncidentMeeting(incident.id)} />}
                    {details.right === "lead" && <EntryButton incident={incident} kind="close" />}
                </>
            }
        >
            {staleSince ? <StaleNote time={staleSince} /> : <ErrorLine error={error} />}
            {due ? (
                <div className={`al-note al-form ${overdue ? "critical" : "info"}`}>
                    <b role="status">
                        {t(overdue ? "incidents.overdue" : "incidents.due", { time: dateAndTime(due, language) })}
                    </b>
                    {details.right !== "read" && (
                        <div className="row">
                            <EntryButton incident={incident} kind="update" />
                        </div>
                    )}
                </div>
            ) : (
                <Report id={id} />
            )}
            <div className="al-columns">
                <Checklist {...details} />
                <Roles {...details} />
            </div>
            <Deadlines id={id} openedAt={incident.opened_at} />
            <div className="card al-box">
                <div className="row wrap">
                    <h2 className="grow">{t("incidents.timeline")}</h2>
                    {details.right !== "read" && <EntryButton incident={incident} kind="note" />}
                </div>
                {from && <Button onClick={() => setFrom(null)}>{t("incidents.latest")}</Button>}
                {value.timeline.toReversed().map((entry) => (
                    <Entry key={entry.number} {...entry} />
                ))}
                {value.next && <Button onClick={() => setFrom(value.next ?? null)}>{t("incidents.earlier")}</Button>}
            </div>
        </Page>
    );
}

/** Members of an incident's team need not have the right to see the board of its alert. */
function BoardLink({ incident }: Pick<Details, "incident">) {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const isOwn = incident.opened_by.user_id === useClient().session.userId;
    if (!incident.alert_id || !(isOwn || roles?.officer || roles?.auditor)) return null;

    return (
        <Link to={{ page: "alerts", section: "board", item: incident.alert_id }} className="btn">
            {t("alerts.toAlert")}
        </Link>
    );
}

function Entry({ at, kind, text, person, by }: Schemas["TimelineEntry"]) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <div>
            <p className="sm muted">
                <b>{t(KIND_LABELS[kind])}</b> · {dateAndTime(at, language)}
                {by && " · "}
                {by && <Name of={by.name} />}
            </p>
            <p className="al-text" dir="auto">
                <span className="lines">
                    {text}
                    {person && " · "}
                    {person && <Name of={person.name} />}
                </span>
            </p>
        </div>
    );
}

function Roles({ incident, roles, right }: Details) {
    const t = useTranslation();
    const action = useAlertAction();
    const change = useChange(incident.id);
    return (
        <div className="card al-box">
            <h2>{t("alerts.roles")}</h2>
            {[...roles.entries()].map(([role, { name, holder, call }]) => (
                <div key={role} className="row" role="group" aria-label={name}>
                    <div className="grow">
                        <b>{name}</b>
                        <p>
                            {holder ? (
                                <Name of={holder.name} />
                            ) : (
                                t(call ? "incidents.calling" : "incidents.roleVacant")
                            )}
                        </p>
                    </div>
                    {right === "lead" && (
                        <PersonButton
                            label={t("incidents.assign")}
                            withMe
                            onChoose={({ user_id }) => action.run(change({ kind: "assign_role", role, user: user_id }))}
                        />
                    )}
                </div>
            ))}
            {action.error && <ErrorText text={action.error} />}
        </div>
    );
}

function Checklist({ incident, checklist, roles, right }: Details) {
    const t = useTranslation();
    const me = useClient().session.userId;
    const action = useAlertAction();
    const change = useChange(incident.id);
    const assign = (task: number, user: string) => action.run(change({ kind: "assign_task", task, user }));

    const queue = useQueue();
    const ticks = useStore(queue).filter((one) => one.kind === "tick");
    const waitingTick = (task: number) =>
        ticks.find((one) => one.subject === incident.id && one.task === task && !one.refusal);
    const tick = (task: number, text: string, done: boolean) =>
        queue.add({ kind: "tick", subject: incident.id, title: incident.title, text, task, done });

    return (
        <div className="card al-box">
            <h2>{t("incidents.checklist")}</h2>
            {[...checklist.entries()].map(([task, { text, owner, role, done_at }]) => (
                <div key={task} className="row" role="group" aria-label={text}>
                    <label className="al-check grow">
                        <input
                            type="checkbox"
                            checked={waitingTick(task)?.done ?? !!done_at}
                            disabled={right === "read"}
                            onChange={(event) => void tick(task, text, event.target.checked)}
                        />
                        <span>
                            {text}{" "}
                            {waitingTick(task)?.isDelayed && (
                                <span className="tag urgent">{t("alerts.notReceived")}</span>
                            )}
                            <br />
                            <span className="sm muted">{owner ? <Name of={owner.name} /> : roles[role]?.name}</span>
                        </span>
                    </label>
                    {!done_at && right === "lead" && (
                        <PersonButton
                            label={t("incidents.assign")}
                            withMe
                            onChoose={(person) => assign(task, person.user_id)}
                        />
                    )}
                    {!done_at && right === "contribute" && owner?.user_id !== me && (
                        <Button onClick={() => assign(task, me)}>{t("incidents.take")}</Button>
                    )}
                </div>
            ))}
            {action.error && <ErrorText text={action.error} />}
            {right !== "read" && (
                <div className="row">
                    <EntryButton incident={incident} kind="add_task" />
                </div>
            )}
        </div>
    );
}

function Report({ id }: { id: string }) {
    const t = useTranslation();
    const action = useAlertAction();
    const key = useServerData(alertsApiOf, ["report key"], (api) => api.reportKey()).value?.key;
    const download = (format: string, type: string) => async (api: AlertsApi) =>
        saveFile(`incident-${id}.${format}`, await api.incidentReport(id, format), type);
    return (
        <div className="card al-box">
            <h2>{t("incidents.report")}</h2>
            <div className="row wrap">
                {Object.entries(FORMATS).map(([format, type]) => (
                    <Button key={format} onClick={() => action.run(download(format, type))}>
                        {t("incidents.download", { format: format.toUpperCase() })}
                    </Button>
                ))}
            </div>
            {action.error && <ErrorText text={action.error} />}
            {key && (
                <SecretField
                    label={t("incidents.verify")}
                    value={`alphorn incident verify incident-${id}.html --key ${key}`}
                />
            )}
        </div>
    );
}

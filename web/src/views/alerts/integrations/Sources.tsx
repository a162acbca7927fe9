/** The systems that raise alerts, with their state and their last signals. */
import { useState, type ReactNode } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { ConfirmButton } from "../../parts/controls.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { InboxDialog } from "./inbox/InboxDialog.tsx";
import { PauseButton } from "./PauseButton.tsx";
import { SignalsDialog } from "./SignalsDialog.tsx";
import { SourceSetup, systemName, type IssuedToken } from "./SourceSetup.tsx";
import { SourceDialog } from "./SourceDialog.tsx";
import { useServerData } from "../../data/useServerData.ts";

type Status = Schemas["SourceStatus"];

const REFRESH_MS = 5_000;

const OUTCOMES = {
    unreadable: "sources.unreadable",
    problem: "sources.problem",
    recovery: "sources.recovery",
    repetition: "sources.repetition",
    unmatched_recovery: "sources.unmatchedRecovery",
    remark: "sources.remark",
} as const;

function LastRequest({ reading: { at, outcome, signal } }: { reading: Schemas["RequestReading"] }) {
    const t = useTranslation();
    return (
        <details className="sm">
            <summary>
                {dateAndTime(at, useLanguage())} · {t(OUTCOMES[outcome])} · <bdi>{signal.title}</bdi>
            </summary>
            <p className="al-lines">
                <span className="lines">{signal.text}</span>
            </p>
        </details>
    );
}

export function Sources({ listen }: { listen?: string }) {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const { value, error } = useServerData(alertsApiOf, ["sources"], (api) => api.sources(), REFRESH_MS);
    const [editing, setEditing] = useState<Partial<Status> | null>(null);
    const [issued, setIssued] = useState<IssuedToken | null>(null);
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("onCall.sources")}</h2>
                {roles?.planner && roles.sender && (
                    <Button onClick={() => setEditing({})}>{t("onCall.newSource")}</Button>
                )}
            </div>
            <p className="hint">{t("onCall.sourcesHint")}</p>
            <ErrorLine error={error} />
            {value?.sources.map((status) => (
                <SourceCard key={status.id} status={status} onEdit={() => setEditing(status)}>
                    {status.last_request && <LastRequest reading={status.last_request} />}
                    <SourceSetup
                        id={status.id}
                        format={status.source.format}
                        issued={issued?.id === status.id ? issued : null}
                        listen={listen}
                    />
                </SourceCard>
            ))}
            {editing && (
                <SourceDialog
                    id={editing.id}
                    initial={editing.source}
                    onToken={setIssued}
                    onClose={() => setEditing(null)}
                />
            )}
        </div>
    );
}

function InboxButton(props: { source: string; name: string }) {
    const t = useTranslation();
    const [open, setOpen] = useState(false);

    return (
        <>
            <Button size="small" onClick={() => setOpen(true)}>
                {t("sources.inbox")}
            </Button>
            {open && <InboxDialog {...props} onClose={() => setOpen(false)} />}
        </>
    );
}

function SourceCard({
    status: { id, source, silent, called_at, can_edit, refused, paused_until },
    onEdit,
    children,
}: {
    status: Status;
    onEdit: () => void;
    children: ReactNode;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const roles = useInbox()?.roles;
    const [showing, setShowing] = useState(false);
    const isRefused = (refused[0]?.at ?? 0) > (called_at ?? 0);
    return (
        <div
            className={`al-note al-form ${silent || isRefused ? "critical" : paused_until ? "urgent" : called_at ? "ok" : "offline"}`}
        >
            <div>
                <b>
                    {source.name}
                    {silent && ` · ${t("onCall.silent")}`}
                    {paused_until && ` · ${t("problems.pausedUntil", { time: dateAndTime(paused_until, language) })}`}
                </b>
                <p className="sm">
                    <span className="mono">{id}</span> · {systemName(t, source.format)} ·{" "}
                    {called_at
                        ? t("onCall.lastCall", { time: dateAndTime(called_at, language) })
                        : t("onCall.neverCalled")}
                </p>
                {refused.length > 0 && (
                    <details className="sm" open={isRefused}>
                        <summary className="critical ct">{t("onCall.refusedRequests")}</summary>
                        {refused.map(({ at, reason }) => (
                            <p key={`${at} ${reason}`}>
                                {dateAndTime(at, language)} · <span lang="en">{reason}</span>
                            </p>
                        ))}
                    </details>
                )}
            </div>
            {children}
            <div className="row wrap">
                {(can_edit || roles?.officer || roles?.auditor) && <InboxButton source={id} name={source.name} />}
                {(can_edit || roles?.officer) && <PauseButton source={id} isPaused={!!paused_until} />}
                {(roles?.officer || roles?.auditor) && (
                    <Button size="small" onClick={() => setShowing(true)}>
                        {t("onCall.signals")}
                    </Button>
                )}
                {can_edit && (
                    <Button size="small" onClick={onEdit}>
                        {t("onCall.edit")}
                    </Button>
                )}
                {can_edit && (
                    <ConfirmButton label={t("onCall.delete")} submit={(api) => api.deleteSource(id)}>
                        <b>{source.name}</b>
                    </ConfirmButton>
                )}
            </div>
            {showing && (
                <SignalsDialog
                    title={t("onCall.signals")}
                    load={(api) => api.signals(id)}
                    onClose={() => setShowing(false)}
                />
            )}
        </div>
    );
}

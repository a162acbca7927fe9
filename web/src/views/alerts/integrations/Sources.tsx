/** The systems that raise alerts, with their state and their last signals. */
import { useState } from "react";
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { SecretField } from "../../parts/SecretField.tsx";
import { ConfirmButton } from "../../parts/controls.tsx";
import { useInbox, alertsApiOf } from "../../data/useAlerts.ts";
import { SignalsDialog } from "./SignalsDialog.tsx";
import { FORMAT_LABELS, SourceDialog, type IssuedToken } from "./SourceDialog.tsx";
import { useServerData } from "../../data/useServerData.ts";

type Status = Schemas["SourceStatus"];

const REFRESH_MS = 5_000;

export function Sources() {
    const t = useTranslation();
    const roles = useInbox()?.roles;
    const { value, error } = useServerData(alertsApiOf, "sources", (api) => api.sources(), REFRESH_MS);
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
            {issued && (
                <div className="al-note info al-form">
                    <b role="status">
                        {issued.id} · {t("onCall.shownOnce")}
                    </b>
                    <SecretField label={t("onCall.token")} value={issued.token} />
                    <SecretField
                        label={t("onCall.sourceAddress")}
                        value={`${location.origin}/_alphorn/v1/alerts/sources/${issued.id}/signals?access_token=${issued.token}`}
                    />
                </div>
            )}
            {value?.sources.map((status) => (
                <SourceCard key={status.id} status={status} onEdit={() => setEditing(status)} />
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

function SourceCard({
    status: { id, source, silent, called_at, can_edit, refused },
    onEdit,
}: {
    status: Status;
    onEdit: () => void;
}) {
    const t = useTranslation();
    const language = useLanguage();
    const roles = useInbox()?.roles;
    const [showing, setShowing] = useState(false);
    const isRefused = (refused[0]?.at ?? 0) > (called_at ?? 0);
    return (
        <div className={`al-note al-form ${silent || isRefused ? "critical" : called_at ? "ok" : "offline"}`}>
            <div>
                <b>
                    {source.name}
                    {silent && ` · ${t("onCall.silent")}`}
                </b>
                <p className="sm">
                    <span className="mono">{id}</span> · {t(FORMAT_LABELS[source.format])} ·{" "}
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
            <div className="row wrap">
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

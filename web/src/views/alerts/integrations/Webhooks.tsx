/** The systems that are notified of alerts. */
import { useState } from "react";
import type { AlertsApi, Schemas } from "../../../client/alerts/api.ts";
import { unusedId } from "../../../client/alerts/plans.ts";
import { Button } from "../../../design/Button.tsx";
import { Field } from "../../../design/Field.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../../useTranslation.ts";
import { SecretField } from "../../parts/SecretField.tsx";
import { Checkbox, ConfirmButton, FormDialog } from "../../parts/controls.tsx";
import { useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useServerData } from "../../data/useServerData.ts";

type Status = Schemas["WebhookStatus"];

const REFRESH_MS = 3_000;
/** The server counts waiting events up to this number. */
const COUNTED_MAX = 100;

const EVENTS = [
    ["alert.raised", "onCall.eventRaised"],
    ["alert.updated", "onCall.eventUpdated"],
    ["alert.answered", "onCall.eventAnswered"],
    ["alert.unanswered", "onCall.eventUnanswered"],
    ["alert.closed", "onCall.eventClosed"],
] as const;

const NEW: Schemas["Webhook"] = { name: "", url: "", events: ["alert.raised", "alert.closed"] };

export function Webhooks() {
    const t = useTranslation();
    const { value, error } = useServerData(alertsApiOf, ["webhooks"], (api) => api.webhooks(), REFRESH_MS);
    const [editing, setEditing] = useState<Partial<Status> | null>(null);
    const [secret, setSecret] = useState<string | null>();
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t("onCall.webhooks")}</h2>
                {value?.can_edit && <Button onClick={() => setEditing({})}>{t("onCall.newWebhook")}</Button>}
            </div>
            <p className="hint">{t("onCall.webhooksHint")}</p>
            <ErrorLine error={error} />
            {secret && (
                <div className="al-note info al-form">
                    <b role="status">{t("onCall.shownOnce")}</b>
                    <SecretField label={t("onCall.secret")} value={secret} />
                </div>
            )}
            {value?.webhooks.map((status) => (
                <WebhookCard
                    key={status.id}
                    status={status}
                    onEdit={value.can_edit ? () => setEditing(status) : undefined}
                />
            ))}
            {editing && (
                <WebhookDialog
                    id={editing.id}
                    initial={editing.webhook}
                    onSecret={setSecret}
                    onClose={() => setEditing(null)}
                />
            )}
        </div>
    );
}

function WebhookCard({ status, onEdit }: { status: Status; onEdit?: () => void }) {
    const t = useTranslation();
    const language = useLanguage();
    const action = useAlertAction();
    const { id, webhook, attempted_at, error, expired } = status;
    const waiting = status.waiting < COUNTED_MAX ? status.waiting : `${COUNTED_MAX}+`;
    return (
        <div className={`al-note al-form ${error ? "critical" : attempted_at ? "ok" : "offline"}`}>
            <div>
                <b>
                    {webhook.name} · {t(error ? "alerts.failing" : attempted_at ? "alerts.working" : "alerts.untested")}
                </b>
                <p className="sm mono">{webhook.url}</p>
                {error && (
                    <p className="sm" lang="en">
                        {error}
                    </p>
                )}
                {attempted_at && (
                    <p className="sm">
                        {dateAndTime(attempted_at, language)} · {t("onCall.webhookFigures", { waiting, expired })}
                    </p>
                )}
            </div>
            {action.error && <ErrorText text={action.error} />}
            {onEdit && (
                <div className="row wrap">
                    <Button
                        size="small"
                        disabled={action.busy}
                        onClick={() => action.run((api) => api.testWebhook(id))}
                    >
                        {t("onCall.test")}
                    </Button>
                    <Button size="small" onClick={onEdit}>
                        {t("onCall.edit")}
                    </Button>
                    <ConfirmButton label={t("onCall.delete")} submit={(api) => api.deleteWebhook(id)}>
                        <b>{webhook.name}</b>
                    </ConfirmButton>
                </div>
            )}
        </div>
    );
}

interface DialogProps {
    id?: string;
    initial?: Schemas["Webhook"];
    onSecret: (secret?: string | null) => void;
    onClose: () => void;
}

function WebhookDialog({ id, initial = NEW, onSecret, onClose }: DialogProps) {
    const t = useTranslation();
    const [webhook, setWebhook] = useState(initial);
    const [renew, setRenew] = useState(!id);
    const { events } = webhook;
    const save = async (api: AlertsApi): Promise<void> => {
        const saved = id ?? unusedId(webhook.name, (await api.webhooks()).webhooks, "webhook");
        onSecret((await api.saveWebhook(saved, webhook, renew)).secret);
    };
    return (
        <FormDialog
            title={initial.name || t("onCall.newWebhook")}
            label={t("alerts.save")}
            disabled={events.length === 0}
            submit={save}
            onClose={onClose}
        >
            <Field
                label={t("onCall.name")}
                required
                maxLength={60}
                value={webhook.name}
                onChange={(event) => setWebhook({ ...webhook, name: event.target.value })}
            />
            <Field
                label={t("onCall.address")}
                type="url"
                required
                placeholder="https://"
                value={webhook.url}
                onChange={(event) => setWebhook({ ...webhook, url: event.target.value })}
            />
            <div>
                {EVENTS.map(([event, label]) => (
                    <Checkbox
                        key={event}
                        label={t(label)}
                        checked={events.includes(event)}
                        onChange={(on) =>
                            setWebhook({
                                ...webhook,
                                events: on ? [...events, event] : events.filter((other) => other !== event),
                            })
                        }
                    />
                ))}
            </div>
            {id && <Checkbox label={t("onCall.renewSecret")} checked={renew} onChange={setRenew} />}
        </FormDialog>
    );
}

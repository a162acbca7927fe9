/** Whether alerts can reach people: the providers with their health and budgets, and who cannot be reached. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { Button } from "../../../design/Button.tsx";
import { dateAndTime } from "../../../model/time.ts";
import { ErrorLine, ErrorText } from "../../ErrorLine.tsx";
import { Link } from "../../Link.tsx";
import { useTranslation, useLanguage } from "../../useTranslation.ts";
import { Page } from "../../parts/Page.tsx";
import { Reach } from "../compose/Reach.tsx";
import { CHANNEL_LABELS, providerName } from "../../parts/alertLabels.ts";
import { useInbox, useAlertAction, alertsApiOf } from "../../data/useAlerts.ts";
import { useChannels } from "../../data/alertQueries.ts";
import { useServerData } from "../../data/useServerData.ts";
import { ProviderSetup } from "./providers/ProviderSetup.tsx";

const REFRESH_MS = 5_000;

export function ChannelsPage() {
    const t = useTranslation();
    const { value, error } = useChannels(REFRESH_MS);
    const preview = useServerData(alertsApiOf, ["audience of everybody"], (api) =>
        api.preview({ audience: [{ kind: "everybody" }] }),
    );
    return (
        <Page title={t("alerts.channels")}>
            <ErrorLine error={error} />
            {value?.channels.map((status) => (
                <ChannelCard key={status.channel} status={status} />
            ))}
            {value && <Gateways failing={value.failing_gateways} />}
            <div className="card al-box al-narrow">
                <h2>{t("alerts.reach")}</h2>
                <Reach preview={preview} />
            </div>
        </Page>
    );
}

function Gateways({ failing }: { failing: Schemas["GatewayStatus"][] }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <div className="card al-box al-narrow">
            <h2>{t("alerts.pushGateways")}</h2>
            {failing.length === 0 && <p className="sm muted">{t("alerts.noGatewayFails")}</p>}
            {failing.map(({ name, error, failing_since, people }) => (
                <div key={name} className="al-note critical">
                    <b>
                        {name} · {t("alerts.failing")}
                    </b>
                    <p className="sm" lang="en">
                        {error}
                    </p>
                    <p className="sm">
                        {dateAndTime(failing_since, language)} · {t("alerts.peopleWaiting", { count: people })}
                    </p>
                </div>
            ))}
        </div>
    );
}

function ChannelCard({ status: { channel, providers, ...figures } }: { status: Schemas["ChannelStatus"] }) {
    const t = useTranslation();
    const language = useLanguage();
    const inbox = useInbox();
    const action = useAlertAction();
    const canTest = providers.length > 0 && (inbox?.roles.officer || inbox?.can_assign_roles);
    return (
        <div className="card al-box al-narrow">
            <div className="row wrap">
                <h2 className="grow">{t(CHANNEL_LABELS[channel])}</h2>
                {channel === "voice" && inbox?.can_assign_roles && (
                    <Link to={{ page: "admin", section: "phone-system" }} className="btn">
                        {t("alerts.phoneSystem")}
                    </Link>
                )}
                {canTest && (
                    <Button
                        busy={action.busy}
                        disabled={action.busy}
                        onClick={() => action.run((api) => api.testChannel(channel))}
                    >
                        {t("alerts.testChannel")}
                    </Button>
                )}
            </div>
            {action.error && <ErrorText text={action.error} />}
            <p className="sm muted">{providers.length > 0 ? t("alerts.budget", figures) : t("alerts.noProvider")}</p>
            {providers.map(({ name, checked_at, error, sent, failed }) => (
                <div key={name} className={`al-note ${error ? "critical" : checked_at ? "ok" : "offline"}`}>
                    <b>
                        {providerName(t, name)} ·{" "}
                        {t(error ? "alerts.failing" : checked_at ? "alerts.working" : "alerts.untested")}
                    </b>
                    {error && (
                        <p className="sm" lang="en">
                            {error}
                        </p>
                    )}
                    {checked_at && (
                        <p className="sm">
                            {dateAndTime(checked_at, language)} · {t("alerts.providerFigures", { sent, failed })}
                        </p>
                    )}
                </div>
            ))}
            {(channel === "email" || channel === "sms") && inbox?.can_assign_roles && (
                <ProviderSetup channel={channel} />
            )}
        </div>
    );
}

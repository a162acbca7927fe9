/** What to enter in each system. Menus have the names of its English interface. */
import type { Schemas } from "../../../client/alerts/api.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { SecretField } from "../../parts/SecretField.tsx";
import { useTranslation } from "../../useTranslation.ts";

type Format = Schemas["Source"]["format"];

export interface IssuedToken {
    id: string;
    token: string;
    mailbox?: string | null;
}

type System = ({ name: string } | { label: TranslationKey }) & {
    steps?: (url: string, address: string) => string;
    byMail?: boolean;
};

export const SYSTEMS: Record<Format, System> = {
    alertmanager: {
        name: "Alertmanager",
        steps: (url) => `# alertmanager.yml\nreceivers:\n  - name: alphorn\n    webhook_configs:\n      - url: ${url}`,
    },
    checkmk: {
        name: "Checkmk",
        steps: (url) => `Setup → Events → Notifications → Add rule\nMethod: Slack or Mattermost\nWebhook URL: ${url}`,
    },
    grafana: { name: "Grafana", steps: (url) => `Alerting → Contact points\nIntegration: Webhook\nURL: ${url}` },
    icinga: {
        name: "Icinga",
        byMail: true,
        steps: (_, address) => `object User "alphorn" {\n  groups = [ "icingaadmins" ]\n  email = "${address}"\n}`,
    },
    nagios: {
        name: "Nagios",
        byMail: true,
        steps: (_, address) =>
            `define contact {\n  use generic-contact\n  contact_name alphorn\n  contactgroups admins\n  email ${address}\n}`,
    },
    prtg: {
        name: "PRTG",
        steps: (url) =>
            `Setup → Account Settings → Notification Templates → Execute HTTP Action\nURL: ${url}\nHTTP Method: POST\n` +
            "Payload: sensorid=%sensorid&device=%device&name=%name&status=%status&lastvalue=%lastvalue&message=%message",
    },
    uptime_kuma: {
        name: "Uptime Kuma",
        steps: (url) => `Settings → Notifications\nNotification Type: Webhook\nPost URL: ${url}`,
    },
    zabbix: {
        name: "Zabbix",
        steps: (url) =>
            "Administration → Macros\n{$ZABBIX.URL}: https://zabbix.example.org\n" +
            `Media types → MS Teams (Workflow)\nteams_endpoint: ${url}\n` +
            "Users → Media: MS Teams (Workflow)\nActions → Trigger actions: Operations, Recovery operations",
    },
    email: { label: "sources.formatEmail", byMail: true },
    slack: { label: "onCall.formatSlack" },
    json: { label: "onCall.formatJson" },
    heartbeat: { label: "onCall.formatHeartbeat" },
    watcher: { label: "onCall.formatWatcher" },
};

export function systemName(t: (key: TranslationKey) => string, format: Format): string {
    const system = SYSTEMS[format];
    return "name" in system ? system.name : t(system.label);
}

interface Props {
    id: string;
    format: Format;
    /** Only directly after it was created or replaced. */
    issued: IssuedToken | null;
    /** Where the server receives e-mails, if it does. */
    listen?: string;
}

export function SourceSetup({ id, format, issued, listen }: Props) {
    const t = useTranslation();
    const { steps, byMail } = SYSTEMS[format];
    const url = `${location.origin}/_alphorn/v1/alerts/sources/${id}/signals?access_token=${issued?.token ?? "…"}`;
    const address = `${issued?.mailbox ?? "…"}@alphorn.internal`;
    return (
        <details open={!!issued}>
            <summary>{t("sources.whatToEnter")}</summary>
            <div className="al-form">
                <b role="status">{t(issued ? "onCall.shownOnce" : "sources.secretHidden")}</b>
                {steps && (
                    <p className="al-lines sm mono" translate="no" lang="en">
                        {steps(url, address)}
                    </p>
                )}
                {steps && <p className="sm">{t("sources.sendRecoveries")}</p>}
                {issued && format !== "email" && <SecretField label={t("onCall.sourceAddress")} value={url} />}
                {issued && format !== "email" && <SecretField label={t("onCall.token")} value={issued.token} />}
                {issued?.mailbox && <SecretField label={t("sources.mailAddress")} value={address} />}
                {(byMail || issued?.mailbox) && (
                    <p className="sm">
                        {listen
                            ? t("sources.mailServer", { host: location.hostname, port: listen.replace(/.*:/, "") })
                            : t("sources.mailOff")}
                    </p>
                )}
            </div>
        </details>
    );
}

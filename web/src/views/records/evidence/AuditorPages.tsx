/** What auditors see of the administration: the audit log, and the settings without a way to change them. */
import { Fragment } from "react";
import { AuditPage } from "../../admin/audit/AuditPage.tsx";
import { useAdminApi } from "../../admin/parts/useAdminApi.ts";
import { Page } from "../../parts/Page.tsx";
import { ErrorLine } from "../../ErrorLine.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";
import "../../people/people.css";
import "../../admin/admin.css";
import "./evidence.css";

export default function AuditorPages({ section }: { section: "audit" | "settings" }) {
    if (section === "settings") return <SettingsList />;
    return (
        <div className="adm evidence-audit">
            <AuditPage back="records" />
        </div>
    );
}

function SettingsList() {
    const t = useTranslation();
    const admin = useAdminApi();
    const { value, error } = useServerData(alertsApiOf, ["server settings"], () => admin.call("get", "/settings"));
    return (
        <Page back="records" title={t("evidence.settings")}>
            <p className="muted al-narrow">{t("evidence.settingsHint")}</p>
            <ErrorLine error={error} />
            <dl className="kv al-narrow evidence-list" tabIndex={0}>
                {Object.entries(value ?? {}).map(([name, setting]) => (
                    <Fragment key={name}>
                        <dt className="mono">{name}</dt>
                        <dd dir="auto">{String(setting ?? "") || "–"}</dd>
                    </Fragment>
                ))}
            </dl>
        </Page>
    );
}

/** The rules that this client checks before it sends. */
import { useState } from "react";
import type { Schemas } from "../../client/compliance/status.ts";
import { Button } from "../../design/Button.tsx";
import { EmptyState } from "../../design/Empty.tsx";
import { Name } from "../../design/Name.tsx";
import { Page } from "../parts/Page.tsx";
import { ConfirmButton } from "../parts/controls.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { useTranslation } from "../useTranslation.ts";
import { ContentRuleDialog } from "./ContentRuleDialog.tsx";
import { ContentRuleFacts } from "./ContentRuleFacts.tsx";
import { REFRESH_MS, useRecords } from "./useRecords.ts";
import { useServerData } from "../data/useServerData.ts";
import { alertsApiOf } from "../data/useAlerts.ts";

export function ContentRulesPage({ proposals }: { proposals: readonly Schemas["Proposal"][] }) {
    const t = useTranslation();
    const api = useRecords();
    const { value, error } = useServerData(alertsApiOf, ["content rules"], api.contentRules, REFRESH_MS);
    const [editing, setEditing] = useState<Schemas["ListedContentRule"] | "new" | null>(null);
    const isWaiting = (id: string) =>
        proposals.some(({ change }) => "save_content_rule" in change && change.save_content_rule.rule_id === id);
    return (
        <Page
            back="records"
            title={t("contentRules.title")}
            actions={<Button onClick={() => setEditing("new")}>{t("contentRules.new")}</Button>}
        >
            <p className="muted al-narrow">{t("contentRules.hint")}</p>
            <p className="al-note info al-narrow">{t("contentRules.otherClients")}</p>
            <ErrorLine error={error} />
            {value?.rules.length === 0 && <EmptyState title={t("contentRules.none")} />}
            {value?.rules.map((listed) => (
                <section key={listed.rule_id} className="card al-box al-narrow">
                    <h2>
                        <Name of={listed.rule.name} />
                    </h2>
                    <ContentRuleFacts rule={listed.rule} />
                    <div className="row wrap">
                        <Button size="small" onClick={() => setEditing(listed)}>
                            {t("alerts.change")}
                        </Button>
                        <ConfirmButton
                            label={t("contentRules.remove")}
                            submit={() => api.change({ save_content_rule: { rule_id: listed.rule_id, rule: null } })}
                        >
                            <p>{t("records.needsSecond")}</p>
                        </ConfirmButton>
                    </div>
                    {isWaiting(listed.rule_id) && <p className="al-note urgent">{t("records.changeWaiting")}</p>}
                </section>
            ))}
            {editing && (
                <ContentRuleDialog listed={editing === "new" ? undefined : editing} onClose={() => setEditing(null)} />
            )}
        </Page>
    );
}

/** Slash commands, bots, and the webhooks of all rooms. */
import { useState } from "react";
import { Button } from "../../design/Button.tsx";
import { ErrorLine } from "../ErrorLine.tsx";
import { Bots } from "../integrations/Bots.tsx";
import { HookCard } from "../integrations/HookCard.tsx";
import { HookDialog } from "../integrations/HookDialog.tsx";
import { useIntegrations } from "../integrations/useIntegrations.ts";
import { useTranslation } from "../useTranslation.ts";
import { Page } from "./parts/PageLayout.tsx";

export default function HooksPage() {
    const t = useTranslation();
    const [pages, setPages] = useState(1);
    const { value, error } = useIntegrations(["all hooks", pages], (api) => api.allHooks(pages));
    const [creating, setCreating] = useState(false);
    return (
        <Page title={t("admin.hooks")} state={t("hooks.aboutAdmin")}>
            <ErrorLine error={error} />
            <section className="hooks">
                <div className="row wrap">
                    <h2 className="grow">{t("hooks.commands")}</h2>
                    <Button onClick={() => setCreating(true)}>{t("hooks.newCommand")}</Button>
                </div>
                <p className="sm muted">{t("hooks.aboutCommands")}</p>
                <ul className="hooks">
                    {value?.commands.map((hook) => (
                        <HookCard key={hook.id} hook={hook} canChange canDelete />
                    ))}
                </ul>
            </section>
            <Bots />
            <section className="hooks">
                <h2>{t("hooks.webhooks")}</h2>
                <p className="sm muted">{t("hooks.aboutWebhooks")}</p>
                <ul className="hooks">
                    {value?.hooks.map((hook) => (
                        <HookCard key={hook.id} hook={hook} canChange={false} canDelete showsRoom />
                    ))}
                </ul>
                {value?.next && <Button onClick={() => setPages(pages + 1)}>{t("admin.more")}</Button>}
            </section>
            {creating && <HookDialog kind="command" onClose={() => setCreating(false)} />}
        </Page>
    );
}

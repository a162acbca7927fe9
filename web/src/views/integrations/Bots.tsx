/** The accounts of programs, with their access tokens. */
import { useState } from "react";
import type { Schemas } from "../../client/integrations/api.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { Name } from "../../design/Name.tsx";
import { dateAndTime } from "../../model/time.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { RequestButton, RequestDialog, type Secret } from "./dialogs.tsx";
import { useIntegrations } from "./useIntegrations.ts";

const secretsOf = (token: Schemas["BotToken"]): Secret[] => [
    { label: "hooks.accessToken", value: token.access_token },
    { label: "hooks.userId", value: token.user_id },
    { label: "hooks.deviceId", value: token.device_id },
];

export function Bots() {
    const t = useTranslation();
    const { value, error } = useIntegrations(["bots"], (api) => api.bots());
    const [bot, setBot] = useState<Schemas["NewBot"] | null>(null);
    return (
        <section className="hooks">
            <div className="row wrap">
                <h2 className="grow">{t("hooks.bots")}</h2>
                <Button onClick={() => setBot({ name: "", username: "" })}>{t("hooks.newBot")}</Button>
            </div>
            <p className="sm muted">{t("hooks.aboutBots")}</p>
            <ErrorLine error={error} />
            <ul className="hooks">
                {value?.bots.map((one) => (
                    <BotCard key={one.user_id} bot={one} />
                ))}
            </ul>
            {bot && (
                <RequestDialog
                    title={t("hooks.newBot")}
                    label={t("hooks.create")}
                    submit={async (api) => secretsOf(await api.createBot(bot))}
                    onClose={() => setBot(null)}
                >
                    <Field
                        label={t("hooks.name")}
                        required
                        maxLength={60}
                        value={bot.name}
                        onChange={(event) => setBot({ ...bot, name: event.target.value })}
                    />
                    <Field
                        label={t("hooks.username")}
                        required
                        autoCapitalize="none"
                        value={bot.username}
                        onChange={(event) => setBot({ ...bot, username: event.target.value })}
                    />
                </RequestDialog>
            )}
        </section>
    );
}

function BotCard({ bot: { user_id: id, name, devices } }: { bot: Schemas["Bot"] }) {
    const t = useTranslation();
    const language = useLanguage();
    return (
        <li className="hook">
            <div className="row wrap">
                <Name of={name} className="b" />
                <span className="sm mono muted">{id}</span>
            </div>
            {devices.map(({ device_id: device, created_at: at }) => (
                <div key={device} className="row wrap">
                    <span className="sm grow">{t("hooks.token", { device, time: dateAndTime(at, language) })}</span>
                    <RequestButton
                        title={name}
                        label={t("hooks.revoke")}
                        critical
                        submit={(api) => api.revokeToken(id, device)}
                    >
                        <p>{t("hooks.revokeEffect")}</p>
                    </RequestButton>
                </div>
            ))}
            <div className="row wrap">
                <RequestButton
                    title={name}
                    label={t("hooks.newToken")}
                    submit={async (api) => secretsOf(await api.createToken(id))}
                >
                    <p>{t("hooks.newTokenEffect")}</p>
                </RequestButton>
                <RequestButton title={name} label={t("timeline.delete")} critical submit={(api) => api.deleteBot(id)}>
                    <p>{t("hooks.deleteBotEffect")}</p>
                </RequestButton>
            </div>
        </li>
    );
}

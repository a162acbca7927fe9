/** Says on a board that messages are held up by a provider. */
import { Name } from "../../../design/Name.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { CHANNEL_LABELS } from "../../parts/alertLabels.ts";
import { useServerData } from "../../data/useServerData.ts";
import { alertsApiOf } from "../../data/useAlerts.ts";

const REFRESH_MS = 10_000;

export function FailingProviders() {
    const t = useTranslation();
    const { value } = useServerData(alertsApiOf, "channels", (api) => api.channels(), REFRESH_MS);
    return value?.channels.flatMap(({ channel, providers, waiting }) =>
        providers
            .filter(({ error }) => error && waiting > 0)
            .map(({ name }) => (
                <p key={`${channel} ${name}`} role="status" className="al-note critical">
                    {t(CHANNEL_LABELS[channel])} · <Name of={name} className="b" /> · {t("alerts.failing")}
                </p>
            )),
    );
}

/** Says on a board that messages are held up by a provider. */
import { Name } from "../../../design/Name.tsx";
import { useTranslation } from "../../useTranslation.ts";
import { CHANNEL_LABELS, providerName } from "../../parts/alertLabels.ts";
import { useChannels } from "../../data/alertQueries.ts";

const REFRESH_MS = 10_000;

export function FailingProviders() {
    const t = useTranslation();
    const { value } = useChannels(REFRESH_MS);
    return value?.channels.flatMap(({ channel, providers, waiting }) =>
        providers
            .filter(({ error }) => error && waiting > 0)
            .map(({ name }) => (
                <p key={`${channel} ${name}`} role="status" className="al-note critical">
                    {t(CHANNEL_LABELS[channel])} · <Name of={providerName(t, name)} className="b" /> ·{" "}
                    {t("alerts.failing")}
                </p>
            )),
    );
}

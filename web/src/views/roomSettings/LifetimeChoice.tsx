/**
 * The lifetime of messages. Reducing it has to be confirmed, because older messages are deleted immediately and
 * permanently.
 */
import { useEffect, useState } from "react";
import { fetchServerLifetimes, serverLifetimes } from "../../client/events/messageLifetime.ts";
import { effectiveLifetime, LIFETIMES_MS, formatLifetime } from "../../model/messageLifetime.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import { SettingChoice } from "./SettingChoice.tsx";
import type { PageProps } from "./pageProps.ts";

const OFF = "off";

export function LifetimeChoice({ room, settings, action, denialHint }: PageProps) {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const server = useStore(serverLifetimes);
    useEffect(() => void fetchServerLifetimes(sdk), [sdk]);
    const [asked, setAsked] = useState<{ ms: number | null } | null>(null);
    const now = room.lifetime;
    // Values that the server would change are only shown if they are set.
    const lifetimes = [
        ...new Set([
            ...LIFETIMES_MS.filter((ms) => effectiveLifetime(ms, server) === ms),
            ...(now === null ? [] : [now]),
        ]),
    ].sort((a, b) => a - b);
    const set = (ms: number | null): void => {
        void action.run(() => settings.setLifetime(ms), t("governance.saved")).then((done) => done && setAsked(null));
    };
    const choose = (value: string): void => {
        const ms = value === OFF ? null : Number(value);
        const before = effectiveLifetime(now, server) ?? Infinity;
        if ((effectiveLifetime(ms, server) ?? Infinity) < before) setAsked({ ms });
        else set(ms);
    };
    const time = (ms: number): string => formatLifetime(ms, language);
    const off =
        server.default === null
            ? t("governance.lifetimeOff")
            : t("governance.lifetimeDefault", { time: time(server.default) });
    const going = asked && effectiveLifetime(asked.ms, server);
    return (
        <>
            <SettingChoice
                label={t("governance.lifetime")}
                value={String((asked ? asked.ms : now) ?? OFF)}
                options={[
                    { value: OFF, label: off },
                    ...lifetimes.map((ms) => ({
                        value: String(ms),
                        label: t("governance.lifetimeAfter", { time: time(ms) }),
                    })),
                ]}
                hint={t(room.encrypted ? "governance.lifetimeEncrypted" : "governance.lifetimeHint")}
                why={denialHint("lifetime")}
                busy={action.busy}
                onChange={choose}
            />
            {asked && (
                <div className="row wrap" role="status">
                    <span className="sm">{going !== null && t("governance.lifetimeSure", { time: time(going) })}</span>
                    <Button size="small" variant="primary" disabled={action.busy} onClick={() => set(asked.ms)}>
                        {t("governance.lifetimeSet")}
                    </Button>
                    <Button size="small" onClick={() => setAsked(null)}>
                        {t("shell.cancel")}
                    </Button>
                </div>
            )}
        </>
    );
}

/** Asks those who depend on an identity provider or directory to add a second way to sign in, while all is well. */
import { KeyRound } from "lucide-react";
import { useState } from "react";
import { fetchSignInOptions, pageUrl } from "../../client/session/signInOptions.ts";
import { Button } from "../../design/Button.tsx";
import { useServerData, wholeClient } from "../data/useServerData.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import type { Banner } from "../state/bannerStore.ts";

const REFRESH_INTERVAL_MS = 3_600_000;

export function useSecondWayBanner(): Banner | null {
    const t = useTranslation();
    const language = useLanguage();
    const [isDone, setDone] = useState(false);
    // The account page opens in another tab, so the answer matters when the user returns.
    const { value: options } = useServerData(
        wholeClient,
        ["second way"],
        ({ sdk }) => fetchSignInOptions(sdk.getAccessToken()),
        isDone ? undefined : REFRESH_INTERVAL_MS,
    );
    if (!isDone && options && !options.lacks_second_way) setDone(true);

    if (isDone || !options?.origins.length || !(options.may_set_password || options.passkey_domain)) return null;
    return {
        variant: "calm",
        icon: <KeyRound className="i" aria-hidden="true" />,
        text: t(options.may_set_password ? "link.secondWay" : "link.secondWayPasskey"),
        action: (
            <span className="row">
                <Button onClick={() => setDone(true)}>{t("link.later")}</Button>
                <a
                    className="btn"
                    href={pageUrl(options, `/account?ui_locales=${language}`)}
                    target="_blank"
                    rel="noreferrer"
                >
                    {t("link.secondWayAdd")}
                </a>
            </span>
        ),
    };
}

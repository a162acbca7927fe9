/** Asks those who depend on an identity provider or directory to add a second way to sign in, while all is well. */
import { KeyRound } from "lucide-react";
import { useEffect, useState } from "react";
import { fetchSignInOptions, pageUrl, type SignInOptions } from "../../client/session/signInOptions.ts";
import { Button } from "../../design/Button.tsx";
import { useClient } from "../ClientContext.ts";
import { useLanguage, useTranslation } from "../useTranslation.ts";
import type { Banner } from "../state/bannerStore.ts";

export function useSecondWayBanner(): Banner | null {
    const t = useTranslation();
    const language = useLanguage();
    const { sdk } = useClient();
    const [options, setOptions] = useState<SignInOptions | null>(null);
    const [isPostponed, setPostponed] = useState(false);
    const isDone = isPostponed || (options !== null && !options.lacks_second_way);
    useEffect(() => {
        if (isDone) return;
        const ask = (): void => void fetchSignInOptions(sdk.getAccessToken()).then(setOptions);
        ask();
        // The account page opens in another tab.
        addEventListener("focus", ask);
        return () => removeEventListener("focus", ask);
    }, [sdk, isDone]);
    if (isDone || !options?.origins.length || !(options.may_set_password || options.passkey_domain)) return null;
    return {
        variant: "calm",
        icon: <KeyRound className="i" aria-hidden="true" />,
        text: t(options.may_set_password ? "link.secondWay" : "link.secondWayPasskey"),
        action: (
            <span className="row">
                <Button onClick={() => setPostponed(true)}>{t("link.later")}</Button>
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

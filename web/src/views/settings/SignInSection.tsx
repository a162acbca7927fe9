/** Leads to the account page of the server, and lets duty officers issue one-time codes. */
import { Suspense, useState } from "react";
import { pageUrl, type SignInOptions } from "../../client/session/signInOptions.ts";
import { Button } from "../../design/Button.tsx";
import { lazy } from "../lazy.tsx";
import { OneTimeCodeDialog } from "../security/OneTimeCodeDialog.tsx";
import { useLanguage, useTranslation } from "../useTranslation.ts";

const OutsidersDialog = lazy(() => import("../security/Outsiders.tsx"));

export function SignInSection({ options }: { options: SignInOptions }) {
    const t = useTranslation();
    const language = useLanguage();
    const [issuing, setIssuing] = useState(false);
    const [isLettingIn, setLettingIn] = useState(false);
    if (options.origins.length === 0) return null;
    const url = pageUrl(options, `/account?ui_locales=${language}`);
    return (
        <section className="stack">
            <h3>{t("security.waysTitle")}</h3>
            <p>{t("security.waysText")}</p>
            <div className="row wrap">
                <a className="btn" href={url} target="_blank" rel="noreferrer">
                    {t("security.openAccountPage")}
                </a>
                {options.issues_codes && (
                    <Button onClick={() => setIssuing(true)}>{t("security.issueForSomebody")}</Button>
                )}
                {options.issues_codes && <Button onClick={() => setLettingIn(true)}>{t("security.entryTitle")}</Button>}
            </div>
            <Suspense fallback={null}>
                {isLettingIn && <OutsidersDialog onClose={() => setLettingIn(false)} />}
            </Suspense>
            {issuing && <OneTimeCodeDialog onClose={() => setIssuing(false)} />}
        </section>
    );
}

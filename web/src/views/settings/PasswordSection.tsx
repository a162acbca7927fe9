/** The password, whether the server has seen it, and new keys for a person whose password was exposed. */
import { useCallback, useEffect, useState } from "react";
import { fetchSignInOptions, type SignInOptions } from "../../client/session/signInOptions.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { useTranslation } from "../useTranslation.ts";
import { PasswordForm } from "../security/PasswordForm.tsx";
import { RenewButton } from "../security/RenewButton.tsx";

export function PasswordSection() {
    const t = useTranslation();
    const { sdk, session, security } = useClient();
    const { state } = useStore(security);
    const isUnlocked = state !== "unverified" && state !== "unknown";
    const [options, setOptions] = useState<SignInOptions | null>(null);
    const [isRenewing, setRenewing] = useState(false);
    const load = useCallback(() => void fetchSignInOptions(sdk.getAccessToken()).then(setOptions), [sdk]);
    useEffect(load, [load]);
    const inDirectory = typeof options?.directory_unlocks === "boolean";
    const isExposed = options?.keys_exposed === true;
    // The server cannot know of phishing.
    const offersRenewal = isExposed || (options?.has_password && !inDirectory);
    const close = (): void => {
        setRenewing(false);
        load();
    };
    return (
        <section className="stack">
            <h3>{t("settings.password")}</h3>
            {options?.password_seen !== undefined && (
                <p>
                    {t(
                        inDirectory
                            ? "settings.inDirectory"
                            : options.password_seen
                              ? "settings.seen"
                              : "settings.unseen",
                    )}
                </p>
            )}
            {offersRenewal && (
                <>
                    {isExposed ? <p className="b urgent ct">{t("settings.exposed")}</p> : <p>{t("settings.stolen")}</p>}
                    {isUnlocked && !session.shared ? (
                        <div>
                            <Button variant={isExposed ? "primary" : undefined} onClick={() => setRenewing(true)}>
                                {t("settings.protect")}
                            </Button>
                        </div>
                    ) : (
                        <p>{t("settings.renewElsewhere")}</p>
                    )}
                </>
            )}
            {!inDirectory && !isRenewing && <PasswordForm onDone={load} />}
            {isRenewing && (
                <Dialog title={t("settings.protect")} closeLabel={t("shell.close")} onClose={close}>
                    <p>{t(inDirectory ? "settings.renewWithoutPassword" : "settings.renewWithPassword")}</p>
                    <p>{t("settings.renewEffects")}</p>
                    {inDirectory ? <RenewButton onDone={close} /> : <PasswordForm renews onDone={close} />}
                </Dialog>
            )}
        </section>
    );
}

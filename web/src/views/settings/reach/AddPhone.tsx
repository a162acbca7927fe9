/** "Add my phone": the certificate where it is needed, one scan, and notifications. */
import { CircleCheck, Globe, Smartphone } from "lucide-react";
import { useCallback, useState } from "react";
import { Failure } from "../../../client/failures.ts";
import { confirmPassword } from "../../../client/keyring/passwords.ts";
import { usesOwnAuthority } from "../../../client/ownAuthority.ts";
import { fetchSignInOptions } from "../../../client/session/signInOptions.ts";
import { Button } from "../../../design/Button.tsx";
import { useStore } from "../../../design/useStore.ts";
import type { TranslationKey } from "../../../i18n/i18n.ts";
import { useClient } from "../../ClientContext.ts";
import { useServerData, wholeClient } from "../../data/useServerData.ts";
import { ErrorLine } from "../../ErrorLine.tsx";
import { QrCode } from "../../security/QrCode.tsx";
import { RecoveryKey } from "../../security/RecoveryKey.tsx";
import { securityDialog } from "../../security/securityStore.ts";
import { useAsyncAction } from "../../useAsyncAction.ts";
import { useTranslation } from "../../useTranslation.ts";
import { PhoneCode, type PhoneKind } from "./PhoneCode.tsx";
import { RingingSteps } from "./RingingSteps.tsx";
import "../../security/security.css";

interface Reach {
    /** Where phones find the server. Null if it has no sign-in pages, which a scan needs. */
    origin: string | null;
    hasOwnCertificate: boolean;
}

const LOOPBACK = /^https?:\/\/(localhost|127\.[\d.]+|\[::1\])(:|$)/;

async function fetchReach(): Promise<Reach> {
    const options = await fetchSignInOptions();
    if (!options) throw new Failure("offline");

    const origin = options.origins[0] ?? null;
    return { origin, hasOwnCertificate: await usesOwnAuthority(origin ?? location.origin) };
}

export function AddPhone() {
    const t = useTranslation();
    const { state } = useStore(useClient().security);
    const { value: reach, error } = useServerData(wholeClient, ["phone"], fetchReach);
    if (!reach) return <ErrorLine error={error} />;

    if (state === "unverified")
        return (
            <section className="stack">
                <p>{t("security.phoneVerifyFirst")}</p>
                <Button variant="primary" onClick={() => securityDialog.set("this-device")}>
                    {t("security.confirmDevice")}
                </Button>
            </section>
        );

    return (
        <>
            {(!reach.origin || LOOPBACK.test(reach.origin)) && <ErrorLine error="security.phoneNoAddress" />}
            <Steps {...reach} />
        </>
    );
}

function Steps({ origin, hasOwnCertificate }: Reach) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const [kind, setKind] = useState<PhoneKind | null>(null);
    const [isTrusted, setTrusted] = useState(!hasOwnCertificate);
    const [outcome, setOutcome] = useState<TranslationKey | "added" | null>(null);
    const end = useCallback((error: TranslationKey | null) => setOutcome(error ?? "added"), []);

    if (outcome === "added")
        return (
            <>
                <p className="row top" role="status">
                    <CircleCheck className="i ct ok" aria-hidden="true" />
                    <span>
                        <b>{t("security.phoneAdded")}</b>{" "}
                        {t(kind === "app" ? "security.phoneRingApp" : "security.phoneRingBrowser")}
                    </span>
                </p>
                {kind === "app" && <RingingSteps />}
            </>
        );

    if (!kind || outcome) {
        const choose = async (chosen: PhoneKind): Promise<void> => {
            // Others can reach this screen.
            if (client.session.shared) await confirmPassword(client);
            setKind(chosen);
            setOutcome(null);
        };
        return (
            <>
                <ErrorLine error={action.error ?? outcome} />
                {origin && <Choice onChoose={(chosen) => void action.run(() => choose(chosen))} />}
                <WithoutScan address={origin ?? location.origin} hasOwnCertificate={hasOwnCertificate} />
            </>
        );
    }

    return (
        <section className="stack">
            {isTrusted ? (
                <PhoneCode kind={kind} onEnd={end} />
            ) : (
                <>
                    <p>{t("security.phoneCertificate")}</p>
                    <QrCode of={`${origin}/certificate`} label={t("security.phoneCertificateLink")} />
                    <Button variant="primary" onClick={() => setTrusted(true)}>
                        {t("security.phoneCertificateDone")}
                    </Button>
                </>
            )}
            <Button variant="plain" onClick={() => setKind(null)}>
                {t("shell.cancel")}
            </Button>
        </section>
    );
}

function Choice({ onChoose }: { onChoose: (kind: PhoneKind) => void }) {
    const t = useTranslation();
    return (
        <section className="stack">
            <p>{t("security.phoneLead")}</p>
            <div className="ways">
                <Button variant="primary" onClick={() => onChoose("browser")}>
                    <Globe className="i l" aria-hidden="true" />
                    <span>
                        {t("security.phoneBrowser")}
                        <span className="sub">{t("security.phoneBrowserText")}</span>
                    </span>
                </Button>
                <Button onClick={() => onChoose("app")}>
                    <Smartphone className="i l" aria-hidden="true" />
                    <span>
                        {t("security.phoneApp")}
                        <span className="sub">{t("security.phoneAppText")}</span>
                    </span>
                </Button>
            </div>
        </section>
    );
}

function WithoutScan({ address, hasOwnCertificate }: { address: string; hasOwnCertificate: boolean }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const [key, setKey] = useState<string | null>();

    // The key opens everything, so an unattended screen must not reveal it.
    const show = async (): Promise<void> => {
        await confirmPassword(client);
        setKey(await client.keyring.secretStorage.recoveryKey());
    };

    return (
        <section className="stack">
            <h3>{t("security.phoneAlone")}</h3>
            <p>{t("security.phoneAloneText", { address })}</p>
            {hasOwnCertificate && <a href="/certificate">{t("security.phoneCertificateLink")}</a>}
            {key ? (
                <RecoveryKey text={key} />
            ) : (
                <div className="row wrap">
                    <Button disabled={action.busy} onClick={() => void action.run(show)}>
                        {t("security.phoneShowKey")}
                    </Button>
                    {key === null && <Button onClick={() => securityDialog.set("key")}>{t("settings.newKey")}</Button>}
                </div>
            )}
            <ErrorLine error={action.error ?? (key === null ? "security.phoneKeyUnknown" : null)} />
        </section>
    );
}

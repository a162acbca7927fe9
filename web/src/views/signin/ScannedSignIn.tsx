/** Signs in a phone that has scanned the code of "Add my phone". */
import { useEffect, useState } from "react";
import { toFailure } from "../../client/failures.ts";
import { signInByScan, type ScannedAccount } from "../../client/keyring/qrSignIn/scanned.ts";
import { isSharedComputer } from "../../client/session/sharedComputer.ts";
import { Button } from "../../design/Button.tsx";
import type { TranslationKey } from "../../i18n/i18n.ts";
import { app } from "../app.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { router } from "../router.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { deviceName } from "./deviceName.ts";
import { SignInFrame } from "./SignInFrame.tsx";
import "../security/signInCode.css";

export default function ScannedSignIn({ onBack }: { onBack: () => void }) {
    const t = useTranslation();
    const [digits, setDigits] = useState<string | null>(null);
    const [account, setAccount] = useState<ScannedAccount | null>(null);
    const action = useAsyncAction();
    const [error, setError] = useState<TranslationKey | null>(null);

    useEffect(() => {
        const left = new AbortController();
        signInByScan(location.hash.split("/")[2] ?? "", deviceName(isSharedComputer()), setDigits, left.signal).then(
            setAccount,
            (cause: unknown) => {
                const { kind } = toFailure(cause);
                setError(kind === "unknown" ? "security.phoneScanAgain" : errorMessage(kind));
            },
        );
        return () => left.abort();
    }, []);

    const open = async ({ accept }: ScannedAccount): Promise<void> => {
        const session = await accept();
        history.replaceState(history.state, "", "/");
        router.go({ page: "settings", section: "notifications" });
        await app.open(session);
    };

    return (
        <SignInFrame onSubmit={(event) => event.preventDefault()}>
            <h1>{t("shell.addPhone")}</h1>
            {account && (
                <>
                    <p>
                        {t("signin.user")}: <b>{account.userId}</b>
                    </p>
                    <Button
                        variant="primary"
                        size="big"
                        wide
                        disabled={action.busy}
                        onClick={() => void action.run(() => open(account))}
                    >
                        {t("security.phoneIsMine")}
                    </Button>
                </>
            )}
            {!error && !account && (
                <div className="pairing" role="status">
                    <p>{t(digits ? "security.phoneShowsDigits" : "security.starting")}</p>
                    {digits && <p className="sign-in-code">{digits}</p>}
                </div>
            )}
            <ErrorLine error={error ?? action.error} />
            <Button variant="plain" onClick={onBack}>
                {t("signin.byMailBack")}
            </Button>
        </SignInFrame>
    );
}

/** Shows the code with which a signed-in phone signs this device in and unlocks it. */
import { useEffect, useRef, useState } from "react";
import { toFailure, type FailureKind } from "../../client/failures.ts";
import { startPhoneSignIn, type PhoneSignIn as Attempt } from "../../client/session/phoneSignIn.ts";
import { Button } from "../../design/Button.tsx";
import { app } from "../app.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { errorMessage } from "../errorMessage.ts";
import { QrCode } from "../security/QrCode.tsx";
import { useTranslation } from "../useTranslation.ts";
import { deviceName } from "./deviceName.ts";
import { SharedChoice, SignInFrame } from "./SignInFrame.tsx";
import "../security/signInCode.css";

export default function PhoneSignIn({ shared, onBack }: { shared: boolean; onBack: () => void }) {
    const t = useTranslation();
    const [attempt, setAttempt] = useState<Attempt | null>(null);
    const [ending, setEnding] = useState<FailureKind | "expired" | null>(null);
    const choice = useRef<HTMLInputElement>(null);
    useEffect(() => {
        if (ending) return;
        const left = new AbortController();
        const wait = async (): Promise<void> => {
            const started = await startPhoneSignIn();
            if (left.signal.aborted) return;
            setAttempt(started);
            const session = await started.finish(deviceName, () => choice.current?.checked ?? shared, left.signal);
            if (session) await app.open(session);
            else if (!left.signal.aborted) setEnding("expired");
        };
        wait().catch((error: unknown) => setEnding(toFailure(error).kind));
        return () => left.abort();
    }, [ending, shared]);
    const again = (): void => {
        setAttempt(null);
        setEnding(null);
    };
    const error =
        ending === "expired"
            ? "signin.phoneExpired"
            : ending === "forbidden"
              ? "signin.phoneRefused"
              : ending && errorMessage(ending);
    return (
        <SignInFrame onSubmit={(event) => event.preventDefault()}>
            <div>
                <h1>{t("signin.withPhone")}</h1>
                <p className="muted">{t("signin.phoneText")}</p>
            </div>
            {attempt && !ending && (
                <div className="pairing">
                    <QrCode of={attempt.url} label={t("signin.phoneCode")} />
                    <p className="sign-in-code">{attempt.code}</p>
                </div>
            )}
            <ErrorLine error={error} />
            {ending && <Button onClick={again}>{t("signin.phoneAgain")}</Button>}
            <SharedChoice ref={choice} checked={shared} />
            <Button variant="plain" onClick={onBack}>
                {t("signin.byMailBack")}
            </Button>
        </SignInFrame>
    );
}

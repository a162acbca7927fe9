/** The page behind the link that a newcomer gets during an outage. Opening it uses nothing up, and it shows no name. */
import { useState, type FormEvent } from "react";
import { enter, type EntryRefusal } from "../../client/session/entry.ts";
import { Button } from "../../design/Button.tsx";
import { Field } from "../../design/Field.tsx";
import { app } from "../app.ts";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";
import { deviceName } from "./deviceName.ts";
import { SignInFrame } from "./SignInFrame.tsx";

export default function Enter({ code, onBack }: { code: string; onBack: () => void }) {
    const t = useTranslation();
    const action = useAsyncAction();
    const [refusal, setRefusal] = useState<EntryRefusal | null>(null);
    const isOver = refusal === "sent_again" || refusal === "invalid_link";

    const submit = (event: FormEvent<HTMLFormElement>): void => {
        event.preventDefault();
        const name = String(new FormData(event.currentTarget).get("user") ?? "").trim();
        if (!name) return action.fail("signin.enterText");

        setRefusal(null);
        void action.run(async () => {
            const result = await enter(code, name, deviceName(false));
            if (typeof result === "string") return setRefusal(result);
            history.replaceState(null, "", "/");
            await app.open(result);
        });
    };

    const error = refusal === "wrong_name" ? "signin.enterWrongName" : action.error;
    return (
        <SignInFrame onSubmit={submit}>
            <h1>{t("signin.welcome")}</h1>
            {isOver ? (
                <p className="notice urgent" role="alert">
                    {t(refusal === "sent_again" ? "signin.enterSentAgain" : "signin.enterInvalid")}
                </p>
            ) : (
                <>
                    <p className="muted">{t("signin.enterText")}</p>
                    <Field
                        label={t("signin.enterName")}
                        name="user"
                        autoComplete="username"
                        autoCapitalize="none"
                        spellCheck={false}
                        autoFocus
                        error={error && t(error)}
                    />
                    <Button variant="primary" size="big" wide type="submit" busy={action.busy} disabled={action.busy}>
                        {t(action.busy ? "signin.busy" : "signin.submit")}
                    </Button>
                </>
            )}
            <Button variant="plain" onClick={onBack}>
                {t("signin.haveAccount")}
            </Button>
        </SignInFrame>
    );
}

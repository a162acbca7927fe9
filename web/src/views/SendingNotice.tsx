/** Says that the password itself would go to the server, and asks whether it may. */
import { useEffect } from "react";
import { sendingNotice } from "../client/session/passwordProof.ts";
import { Button } from "../design/Button.tsx";
import { useStore } from "../design/useStore.ts";
import { useTranslation } from "./useTranslation.ts";

export function SendingNotice() {
    const t = useTranslation();
    const notice = useStore(sendingNotice);
    useEffect(
        () => () => {
            sendingNotice.getSnapshot()?.answer?.(false);
            sendingNotice.set(null);
        },
        [],
    );
    if (!notice) return null;

    const { reason, user, answer } = notice;
    return (
        <div className="stack" role="alert">
            <p className="notice">{t(reason === "directory" ? "signin.sentToDirectory" : "signin.sentOnce")}</p>
            {answer && (
                <>
                    {user && (
                        <p>
                            {t("signin.user")}: <b>{user}</b>
                        </p>
                    )}
                    <div className="row wrap">
                        <Button onClick={() => answer(true)}>{t("signin.send")}</Button>
                        <Button onClick={() => answer(false)}>{t("signin.doNotSend")}</Button>
                    </div>
                </>
            )}
        </div>
    );
}

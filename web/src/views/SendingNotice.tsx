/** Says that the password itself goes to the server, before it does. */
import { useEffect } from "react";
import { sendingNotice } from "../client/session/passwordProof.ts";
import { Button } from "../design/Button.tsx";
import { useStore } from "../design/useStore.ts";
import { useTranslation } from "./useTranslation.ts";

export function SendingNotice() {
    const t = useTranslation();
    const notice = useStore(sendingNotice);
    useEffect(() => {
        if (notice && !notice.shownAt) sendingNotice.set({ ...notice, shownAt: performance.now() });
    }, [notice]);
    useEffect(() => () => sendingNotice.set(null), []);
    if (!notice) return null;
    return (
        <p className="notice" role="status">
            <span className="grow">
                {t(notice.reason === "directory" ? "signin.sentToDirectory" : "signin.sentOnce")}
            </span>
            {notice.isWaiting && (
                <Button size="small" onClick={() => sendingNotice.set(null)}>
                    {t("signin.doNotSend")}
                </Button>
            )}
        </p>
    );
}

/** Asks once whether to turn on notifications, before the browser asks for the permission. */
import { BellRing } from "lucide-react";
import type { ReactNode } from "react";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { PHONE, useMedia } from "../../design/useMedia.ts";
import { Link } from "../Link.tsx";
import { useTranslation } from "../useTranslation.ts";
import { requestPermission, permission } from "./permission.ts";

export function NotificationPrompt({ aside, onDone }: { aside?: ReactNode; onDone: () => void }) {
    const t = useTranslation();
    const isPhone = useMedia(PHONE);
    const may = permission.getSnapshot();
    const ask = async (): Promise<void> => {
        await requestPermission();
        onDone();
    };
    return (
        <Dialog
            title={t("notifications.askTitle")}
            closeLabel={t("shell.close")}
            onClose={onDone}
            aside={aside}
            footer={
                may === "default" ? (
                    <>
                        <Button variant="plain" className="first" onClick={onDone}>
                            {t("security.notNow")}
                        </Button>
                        <Button variant="primary" onClick={() => void ask()}>
                            {t("notifications.allow")}
                        </Button>
                    </>
                ) : (
                    <Button variant="primary" onClick={onDone}>
                        {t("security.done")}
                    </Button>
                )
            }
        >
            <p className="row top">
                <BellRing className="i l" aria-hidden="true" />
                <span>{t("notifications.askText")}</span>
            </p>
            <p className="hint">
                {t(
                    may === "denied"
                        ? "notifications.denied"
                        : may === "none"
                          ? "notifications.none"
                          : "notifications.askHint",
                )}
            </p>
            {!isPhone && (
                <p>
                    <Link to={{ page: "settings", section: "notifications", item: "phone" }} onClick={onDone}>
                        {t("shell.addPhone")}
                    </Link>
                </p>
            )}
        </Dialog>
    );
}

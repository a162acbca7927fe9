/** Whether a computer with the desktop program rings. */
import type { Schemas } from "../../../client/alerts/api.ts";
import { useTranslation } from "../../useTranslation.ts";

export const STATUS_REFRESH_MS = 3_000;

const LABELS = {
    connected: "ringing.connected",
    no_sound: "ringing.noSound",
    no_screen: "ringing.noScreen",
    not_connected: "ringing.notConnected",
} as const;

export function Status({ status }: { status: Schemas["DesktopStatus"] }) {
    const t = useTranslation();
    return <span className={status === "connected" ? "tag ok" : "tag critical"}>{t(LABELS[status])}</span>;
}

/** The client hides the room of the alert service, so a mute from another app or an earlier version is undone here. */
import { setNotificationLevel } from "../../client/notifications/notificationLevel.ts";
import { Button } from "../../design/Button.tsx";
import { useStore } from "../../design/useStore.ts";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { useTranslation } from "../useTranslation.ts";

export function MutedNotices() {
    const t = useTranslation();
    const { rooms, sdk } = useClient();
    const action = useAsyncAction();
    const muted = useStore(rooms).filter((room) => room.isAlerts && room.muted);
    if (muted.length === 0) return null;

    const unmute = () => Promise.all(muted.map(({ id }) => setNotificationLevel(sdk, id, "usual")));
    return (
        <div className="row wrap">
            <p className="ct urgent">{t("alerts.noticesMuted")}</p>
            <Button disabled={action.busy} onClick={() => void action.run(unmute)}>
                {t("alerts.unmuteNotices")}
            </Button>
            <ErrorLine error={action.error} />
        </div>
    );
}

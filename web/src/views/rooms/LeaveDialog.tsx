/** Confirms leaving a room. */
import { RoomLeaver } from "../../client/rooms/leaveRoom.ts";
import type { RoomDetails } from "../../model/roomDetails.ts";
import { countRoleManagers, isAllowed } from "../../model/powerLevels.ts";
import { Button } from "../../design/Button.tsx";
import { Dialog } from "../../design/Dialog.tsx";
import { useClient } from "../ClientContext.ts";
import { ErrorLine } from "../ErrorLine.tsx";
import { useAsyncAction } from "../useAsyncAction.ts";
import { router } from "../router.ts";
import { useTranslation } from "../useTranslation.ts";

export function LeaveDialog({ room, onClose }: { room: RoomDetails; onClose: () => void }) {
    const t = useTranslation();
    const client = useClient();
    const action = useAsyncAction();
    const me = client.session.userId;
    const last =
        room.members > 1 &&
        isAllowed(room.powerLevels, me, "roles") &&
        countRoleManagers(
            { ...room.powerLevels, creators: room.powerLevels.creators.filter((one) => one !== me) },
            me,
            Number.NEGATIVE_INFINITY,
        ) === 0;
    const leave = async (): Promise<void> => {
        if (!(await action.run(() => new RoomLeaver(client.sdk).leave(room.id)))) return;
        onClose();
        router.go({ page: "chats" }, "replace");
    };
    return (
        <Dialog
            title={t("details.leaveTitle", { name: `\u2068${room.name}\u2069` })}
            closeLabel={t("shell.close")}
            onClose={onClose}
            footer={
                <>
                    <Button onClick={onClose}>{t("shell.cancel")}</Button>
                    <Button
                        variant="outline-critical"
                        className="critical"
                        disabled={action.busy}
                        onClick={() => void leave()}
                    >
                        {t("details.leave")}
                    </Button>
                </>
            }
        >
            <p>{t(room.joinRule === "public" ? "details.leaveOpenText" : "details.leaveText")}</p>
            {last && <p>{t("details.leaveLast")}</p>}
            <ErrorLine error={action.error} />
        </Dialog>
    );
}

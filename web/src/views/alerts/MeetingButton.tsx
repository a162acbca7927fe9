/** Opens the meeting about an alert or incident, and joins it. Those who have answered get its link. */
import { Video } from "lucide-react";
import type { AlertsApi } from "../../client/alerts/api.ts";
import { Button } from "../../design/Button.tsx";
import { ErrorText } from "../ErrorLine.tsx";
import { enterMeeting } from "../meetings/meetingView.ts";
import { useTranslation } from "../useTranslation.ts";
import { useAlertAction } from "../data/useAlerts.ts";

export function MeetingButton({
    isOpen = false,
    open,
}: {
    isOpen?: boolean;
    open: (api: AlertsApi) => Promise<{ link: string }>;
}) {
    const t = useTranslation();
    const action = useAlertAction();
    return (
        <>
            <Button
                busy={action.busy}
                disabled={action.busy}
                onClick={() => action.run(async (api) => enterMeeting((await open(api)).link))}
            >
                <Video className="i" aria-hidden="true" />
                {t(isOpen ? "alerts.joinMeeting" : "alerts.openMeeting")}
            </Button>
            {action.error && <ErrorText text={action.error} />}
        </>
    );
}

/** Senders who are among the recipients already know of their alert, and need their screen to follow it. */
import type { InboxEntry } from "../../client/alerts/api.ts";
import { useClient } from "../ClientContext.ts";
import { useLatest, alertsApiOf } from "../data/useAlerts.ts";
import { useServerData } from "../data/useServerData.ts";

/** Returns whether an alert may fill the screen: those of others, and the user's own drills to nobody else. */
export function useMayTakeOver(waiting: readonly InboxEntry[]): (entry: InboxEntry) => boolean {
    const me = useClient().session.userId;
    const isOwn = ({ alert }: InboxEntry): boolean => alert.sender.user_id === me;
    const drills = waiting.filter((entry) => isOwn(entry) && entry.alert.drill).map(({ alert }) => alert.id);
    const { value } = useServerData(alertsApiOf, ["own drills", drills], async (api) => {
        const boards = await Promise.all(drills.map((id) => api.board(id)));
        return boards.filter(({ totals }) => totals.recipients === 1).map(({ alert }) => alert.id);
    });
    const tests = useLatest(value);
    return (entry) => !isOwn(entry) || !!tests?.includes(entry.alert.id);
}

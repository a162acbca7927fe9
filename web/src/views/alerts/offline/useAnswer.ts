/** Answering an alert, with or without a server. */
import { waitingAnswer } from "../../../client/alerts/actionQueue.ts";
import type { Summary } from "../../../client/alerts/api.ts";
import { useStore } from "../../../design/useStore.ts";
import { useInboxStore, useQueue } from "../../data/useAlerts.ts";
import { useConnectionStatus } from "../../state/connection.ts";

/** Returns the properties of the button for a choice. */
export function useAnswerButton({ id, title, answers }: Summary) {
    const queue = useQueue();
    const waiting = waitingAnswer(useStore(queue), id);

    return (choice: number) => ({
        "data-waiting": waiting?.choice === choice || undefined,
        onClick: () => void queue.add({ kind: "answer", subject: id, title, text: answers[choice - 1] ?? "", choice }),
    });
}

/** When the alerts on the screen were received, if newer ones cannot be loaded. */
export function useStaleSince(): number | null {
    const inbox = useInboxStore();
    const isOffline = useConnectionStatus().state === "offline";
    return useStore(inbox.isStale) || isOffline ? inbox.receivedAt : null;
}

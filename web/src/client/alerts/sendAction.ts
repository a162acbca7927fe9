/** The request for each kind of action. */
import type { QueuedAction } from "./actionQueue.ts";
import { Rejection, type AlertsApi } from "./api.ts";

export async function sendAction(api: AlertsApi, action: QueuedAction): Promise<unknown> {
    const { id, subject, serverTime } = action;
    if (action.kind === "location") return api.setLocation(subject, action.text);
    if (action.kind === "tick")
        return api.changeIncident(
            subject,
            id,
            { kind: "check_task", task: action.task, done: action.done },
            serverTime,
        );

    try {
        return await api.answer(subject, action.choice, serverTime);
    } catch (error) {
        const isSuperseded = error instanceof Rejection && error.reason === "superseded";
        if (!isSuperseded || !(await hasReplacedAnswer(api, action))) throw error;

        return api.answer(subject, action.choice);
    }
}

/** A slow server dates an answer when it gets to it. A late "I am safe" must not overrule the "I need help" that followed. */
async function hasReplacedAnswer(api: AlertsApi, { subject, replacedChoices }: QueuedAction): Promise<boolean> {
    if (replacedChoices.length === 0) return false;

    const { entries } = await api.inbox();
    const answer = entries.find(({ alert }) => alert.id === subject)?.answer;
    return answer?.way === "app" && replacedChoices.includes(answer.choice);
}

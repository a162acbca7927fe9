/** Connects the inbox, the open incidents and the queue of a session. */
import type { AlphornClient } from "../client.ts";
import { personalStorageOf, storageOf } from "../deviceStorage.ts";
import { serverNow } from "../serverTime.ts";
import { StoredValue } from "../storedValue.ts";
import { ActionQueue, type ActionTransport } from "./actionQueue.ts";
import { lastAnswered } from "./answeredMessages.ts";
import { Inbox } from "./inbox.ts";
import { ServiceMessages } from "./notices.ts";
import { OpenIncidents } from "./openIncidents.ts";
import { sendAction } from "./sendAction.ts";

/** The server's clock is known to a second. With too late a time, a repetition would look like a new answer. */
const CLOCK_MARGIN_MS = 1_000;

export interface SessionAlerts {
    inbox: Inbox;
    incidents: OpenIncidents;
    queue: ActionQueue;
    messages: ServiceMessages;
}

const instances = new WeakMap<AlphornClient, SessionAlerts>();

export function alertsOf(client: AlphornClient): SessionAlerts {
    const alerts = instances.get(client) ?? create(client);
    instances.set(client, alerts);
    return alerts;
}

function create(client: AlphornClient): SessionAlerts {
    const personal = personalStorageOf(client.session);
    const inbox = new Inbox(client.sdk, new StoredValue(personal, "inbox"), (roomId) => {
        const history = client.histories.of(roomId);
        const eventId = history && lastAnswered(history);
        if (history && eventId) client.reading.markUpTo(history, eventId);
    });
    const incidents = new OpenIncidents(inbox.api, new StoredValue(personal, "incidents"));

    // Like messages, actions also survive a reload on a shared computer.
    const transport = transportOf(client, inbox, incidents);
    const queue = new ActionQueue(new StoredValue(storageOf(client.session), "actions"), transport, client.stopped);
    queue.subscribe(() => {
        const unsent = queue
            .getSnapshot()
            .map(({ title, text, refusal }) => ({ key: "", text: `${text} · ${title}`, isOnItsWay: !refusal }));
        client.unsentActions.set(unsent);
    });

    return { inbox, incidents, queue, messages: new ServiceMessages(client) };
}

function transportOf(client: AlphornClient, inbox: Inbox, incidents: OpenIncidents): ActionTransport {
    const { nodeSelector, clock } = client.continuity;

    return {
        async connect(signal) {
            // A frozen node would process the request whenever it wakes up.
            await nodeSelector.confirmAlive();
            await nodeSelector.waitForNode(null, signal);
        },

        toServerTime: ({ deviceTime }) => Math.max(0, deviceTime + clock.measuredOffset - CLOCK_MARGIN_MS),

        async send(action, signal) {
            if (action.kind === "answer") inbox.expectConfirmation(action.subject);
            await sendAction(inbox.api.until(signal), action);

            // The connection can be gone again before the next response shows the result.
            const at = action.serverTime ?? serverNow();
            if (action.kind === "tick") incidents.confirmTick(action.subject, action.task, action.done ? at : null);
            else if (action.kind === "location") inbox.amend(action.subject, { location: action.text });
            else inbox.amend(action.subject, { answer: { choice: action.choice, way: "app", at, by: null } });
        },
    };
}

// What a message says comes from `client/history/messageSource.ts`. A second way to it would miss edits, deletions and lifetimes.
import { sources } from "./sources.mjs";

/** The source, and the timelines, which apply the same rule to many events at once. */
const SOURCE = /^src\/client\/(history|events|timeline)\//;

/** Turn an event into what it says. */
const CONVERTERS =
    /\b(eventToItem|contentOfType|messageContent|presentForm|presentContent)\b[^;]*?from "[^"]*\/events\//;
const READS_CONTENT = /\.get(Content|OriginalContent|ClearContent|EffectiveEvent)\b|\.event\.content\b/;
/** The ways to get hold of the events of a timeline, in the SDK and in the histories. */
const GETS_EVENTS = new RegExp(
    [
        "RoomEvent\\.(Timeline|Redaction)|ClientEvent\\.Event\\b|MatrixEventEvent\\.|getLiveTimeline|room\\.timeline\\b|findEventById|getEventMapper",
        "new MatrixEvent\\b|\\b(HeldEvent|RoomHistory|Histories)\\b|\\bhistories\\.",
    ].join("|"),
);
const REQUESTS_EVENTS =
    /\b(fetchRoomEvent|fetchRelations|createMessagesRequest|searchRoomEvents|history\/pages)\b|\/rooms\/\$\{[\w.]+\}\/(messages|event|context|relations|threads)\b/;

/** Files that have events, and why they show no message from them. A new entry needs a reason of these kinds. */
const OTHER_PURPOSES = {
    "src/client/alerts/answeredMessages.ts": "reads which alert a message is about",
    "src/client/alerts/notices.ts": "lists the histories' events, through the source's rule",
    "src/client/approvals/approvals.ts": "a signature covers the original text, which no edit may change",
    "src/client/calls/callEvents.ts": "reads the signals of calls",
    "src/client/calls/callMove.ts": "reads state",
    "src/client/calls/calls.ts": "reads state",
    "src/client/calls/gestures.ts": "reads the signals of calls",
    "src/client/calls/leaving.ts": "reads state",
    "src/client/calls/pushToTalk.ts": "reads state",
    "src/client/client.ts": "reads account data",
    "src/client/keyring/repair/announcements.ts": "reads notices about keys",
    "src/client/keyring/repair/protocol.ts": "reads which key a message needs",
    "src/client/meetings/guestVisit.ts": "a guest has no histories, and uses the source's rule",
    "src/client/messages/messages.ts": "reads state",
    "src/client/messages/polls.ts": "counts votes",
    "src/client/messages/recall.ts": "asks whether an own event has arrived",
    "src/client/messages/restoreCheck.ts": "asks whether events exist",
    "src/client/messages/scheduledMessages.ts": "they are in no room yet",
    "src/client/messages/versions.ts": "shows the earlier versions, on request",
    "src/client/notifications/incomingMessages.ts": "reads the fields of alerts, through the source's rule",
    "src/client/notifications/pushKeys.ts": "reads which key a message needs",
    "src/client/privacy/personFile.ts": "hands out what the server keeps, with all versions",
    "src/client/rooms/directory.ts": "previews rooms that have no history, through the source's rule",
    "src/client/rooms/roomList.ts": "reads state and account data",
};

/**
 * @param {{ path: string, text: string }[]} files
 * @returns {string[]}
 */
export function checkMessages(files = [...sources("src/views"), ...sources("src/client")]) {
    return files.flatMap(({ path, text }) => {
        if (SOURCE.test(path) || !/\.tsx?$/.test(path) || path.endsWith(".gen.ts")) return [];

        const hasEvents = path.startsWith("src/views/") || GETS_EVENTS.test(text);
        const reads = CONVERTERS.test(text) || REQUESTS_EVENTS.test(text) || (hasEvents && READS_CONTENT.test(text));
        if (reads === path in OTHER_PURPOSES) return [];

        return reads
            ? [`${path}: read messages from client.messageSource, or with useMessage`]
            : [`${path}: remove it from the list in scripts/checks/messages.mjs`];
    });
}

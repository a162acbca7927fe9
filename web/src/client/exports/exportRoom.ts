/** Reads the items of a room's timelines for an export. */
import { logged } from "../../model/failureLog.ts";
import type { Tally } from "../../model/poll.ts";
import { pollsOf } from "../messages/polls.ts";
import type { ExportedRoom } from "../../model/roomExport.ts";
import type { MessageItem, StateEventItem, TimelineItem } from "../../model/timeline.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import type { AlphornClient } from "../client.ts";
import { serverNow } from "../serverTime.ts";

export interface ExportOptions {
    /** Excludes what arrived earlier. */
    since: number;
    /** Also returns the items as Matrix events, for JSON. */
    withEvents: boolean;
    signal: AbortSignal;
    /** Called with the number of messages so far, and the time of the oldest item. */
    onProgress: (count: number, at: number) => void;
}

const ITEMS_MAX = 200_000;

type Change = Extract<MessageChange, { eventId: string }>;

interface Entry {
    item: TimelineItem;
    event?: { type: string; content: Record<string, unknown> };
}

/** Fails if any part cannot be loaded, because a record must have no silent gaps. */
export async function readRoom(
    client: AlphornClient,
    roomId: string,
    options: ExportOptions,
): Promise<{ room: ExportedRoom; events: unknown[] }> {
    const room = client.sdk.getRoom(roomId);
    if (!room) throw new Error("not in this room");
    await room.loadMembersIfNeeded().catch(logged("exportRoom", false));

    const { entries, isComplete } = await readEntries(client, roomId, options);
    const items = entries.map(({ item }) => item);
    const messages = items.filter((item) => item.kind === "message");
    const tallies = await countVotes(client, roomId, messages, options.signal);
    const earlier = await loadEarlier(client, roomId, options.withEvents ? [] : messages, options.signal);

    const meta = {
        roomId,
        roomName: room.name,
        topic: String(room.currentState.getStateEvents("m.room.topic", "")?.getContent().topic ?? ""),
        exportedAt: serverNow(),
        exportedBy: client.session.userId,
    };
    const nameOf = (userId: string) => room.getMember(userId) && client.messages.nameOf(roomId, userId);

    return {
        room: { meta, items, isComplete, earlier, tallies, nameOf },
        events: options.withEvents ? entries.map((entry) => jsonEvent(entry, tallies)) : [],
    };
}

/** Oldest first. A long room takes minutes, so what changes meanwhile is read again at the end. */
async function readEntries(client: AlphornClient, roomId: string, options: ExportOptions) {
    const { messageSource } = client;
    const entryOf = (item: TimelineItem): Entry => ({
        item,
        event: options.withEvents ? messageSource.presentEvent(roomId, item.eventId ?? "") : undefined,
    });

    const changes = new Map<string, Change[]>();
    let expiredBefore = 0;
    const stopListening = messageSource.onChange((change) => {
        if (change.roomId !== roomId) return;
        if (change.kind === "expired") expiredBefore = change.before;
        else if (change.kind !== "missed")
            changes.set(change.eventId, [...(changes.get(change.eventId) ?? []), change]);
    });

    try {
        const { entries, isComplete } = await readPages(messageSource.pages(roomId), entryOf, options);

        for (const [eventId, { item: before }] of entries) {
            if (before.kind !== "message" || !isOutdated(before, changes)) continue;
            options.signal.throwIfAborted();

            const loaded = await messageSource.load(roomId, eventId);
            const now = loaded && (messageSource.peek(roomId, eventId) ?? loaded);
            const reactions = now?.content.type === "deleted" ? [] : before.reactions;
            if (now) entries.set(eventId, entryOf({ ...now, reactions }));
            else entries.delete(eventId);
        }

        const isLive = ({ item }: Entry): boolean => item.kind !== "message" || item.at >= expiredBefore;
        return { entries: [...entries.values()].filter(isLive).reverse(), isComplete };
    } finally {
        stopListening();
    }
}

/** Reading the pages also reports each old edit and deletion, which their messages have already. */
function isOutdated({ eventId, edit, content }: MessageItem, changes: ReadonlyMap<string, Change[]>): boolean {
    const isNew = (change: Change): boolean =>
        change.kind === "deleted" ||
        !edit ||
        (change.edit.event_id !== edit.id && !(Number(change.edit.origin_server_ts) < edit.at));

    return content.type !== "deleted" && [eventId, edit?.id].some((id) => changes.get(id ?? "")?.some(isNew));
}

/** Newest first, by event id. */
async function readPages(
    pages: AsyncIterable<TimelineItem[]>,
    entryOf: (item: TimelineItem) => Entry,
    { since, signal, onProgress }: ExportOptions,
): Promise<{ entries: Map<string, Entry>; isComplete: boolean }> {
    const entries = new Map<string, Entry>();
    let count = 0;

    for await (const page of pages) {
        signal.throwIfAborted();

        // One old time does not end the period: clocks of other servers can be wrong.
        const wanted = page.filter((item) => (item.arrivedAt ?? item.at) >= since);
        if (page.length > 0 && wanted.length === 0) break;
        if (entries.size >= ITEMS_MAX && wanted.length > 0) return { entries, isComplete: false };

        for (const item of wanted) entries.set(item.eventId ?? item.key, entryOf(item));
        count += wanted.filter(({ kind }) => kind === "message").length;
        if (wanted.length > 0) onProgress(count, wanted.at(-1)!.at);
    }

    return { entries, isComplete: true };
}

async function countVotes(client: AlphornClient, roomId: string, messages: MessageItem[], signal: AbortSignal) {
    const tallies = new Map<string, Tally>();

    for (const { eventId, sender, content } of messages) {
        if (content.type !== "poll" || !eventId) continue;
        signal.throwIfAborted();

        const votes = pollsOf(client).votes(roomId, eventId, sender.id, content.raw);
        if (!votes) continue;

        // The counts of such a poll are secret until it ends.
        const tally = await votes.count();
        tallies.set(eventId, tally.ended || votes.poll.disclosed ? tally : { ...tally, counts: new Map() });
    }

    return tallies;
}

/** The messages before the period to which these reply. */
async function loadEarlier(client: AlphornClient, roomId: string, messages: MessageItem[], signal: AbortSignal) {
    const included = new Set(messages.map(({ eventId }) => eventId));
    const earlier = new Map<string, MessageItem>();

    for (const eventId of new Set(messages.flatMap(({ threadRoot, replyTo }) => [threadRoot, replyTo]))) {
        if (eventId === null || included.has(eventId)) continue;
        signal.throwIfAborted();

        const message = await client.messageSource.load(roomId, eventId);
        if (message) earlier.set(eventId, message);
    }

    return earlier;
}

function stateKeyOf({ change, sender }: StateEventItem, type: string | undefined): string | undefined {
    if (type === "m.room.member") return "target" in change ? change.target.id : sender.id;

    // These lines stand for events that are not state.
    return ["called", "phoned", "shared"].includes(change.kind) ? undefined : "";
}

/** An item as a Matrix event with its present content. What other events have added to it is in further fields. */
function jsonEvent({ item, event }: Entry, tallies: ReadonlyMap<string, Tally>): unknown {
    const head = { event_id: item.eventId, sender: item.sender.id, origin_server_ts: item.at };
    if (item.kind === "state-event")
        return { ...head, type: event?.type, state_key: stateKeyOf(item, event?.type), content: event?.content ?? {} };

    const isDeleted = item.content.type === "deleted";
    const isLocked = item.content.type === "locked";
    const tally = tallies.get(item.eventId ?? "");

    return {
        ...head,
        type: event?.type ?? (item.encrypted ? "m.room.encrypted" : "m.room.message"),
        content: (!isDeleted && event?.content) || {},
        redacted: isDeleted || undefined,
        unreadable: isLocked || undefined,
        edited: item.edited || undefined,
        unencrypted: item.bypassesEncryption || undefined,
        priority: item.priority ?? undefined,
        thread_root: item.threadRoot ?? undefined,
        reply_to: item.replyTo ?? undefined,
        reactions:
            item.reactions.length > 0 ? item.reactions.map(({ key, people }) => ({ key, senders: people })) : undefined,
        poll: tally && { ended: tally.ended, voters: tally.people, votes: Object.fromEntries(tally.counts) },
    };
}

/**
 * What a person has not seen in a room. Pure.
 *
 * A room is one sequence of events, which includes the replies in its threads. A read mark names an event, and covers
 * everything up to it: in the main timeline, in one thread, or everywhere. Nothing else makes a message read, not even
 * the person's own later message, which may have been scheduled or sent from the outbox.
 *
 * An edit of a message that the person has read is a correction. It is unread like a message, at its own place in the sequence,
 * and is read when its message has been on the screen again. So no mark may pass it before that.
 *
 * Marks have no order of their own, so one only takes effect when its event is among those that the client has. Until
 * the live stretch reaches back to the marks, a tally is a lower bound, and says so.
 */
import type { Stretch } from "./stretches.ts";

export const MAIN = "main";
export const EVERYWHERE = "";

/** What the model has to know of an event. */
export interface Entry {
    readonly id: string;
    readonly at: number;
    /** `MAIN`, or the id of a thread's first message. */
    readonly scope: string;
    /** `message`: somebody else's, perhaps without its key. `undecrypted`: nothing is known yet. `other` has no row. */
    readonly kind: "message" | "undecrypted" | "own" | "other";
    /** The message in which it mentions the person: the event itself, or the one that it edits. */
    readonly mention: string | null;
    /** The message of somebody else that it edits, unless that has been on the screen since. */
    readonly corrects: string | null;
    /** It has been on the screen, although no mark may cover it. */
    readonly isSeen: boolean;
    /** The person was not yet invited, or only from here on. */
    readonly precedesMembership: boolean;
    /** The server accepts a mark on it, and the client finds that mark again. */
    readonly canCarryMark: boolean;
}

export interface Mark {
    /** `EVERYWHERE`, `MAIN`, or the id of a thread's first message. */
    scope: string;
    eventId: string;
}

/** The server counts only what notifies, and cannot look into encrypted messages. */
export interface ServerCounts {
    /** Notifications by scope. */
    scopes: ReadonlyMap<string, number>;
    mentions: number;
}

export interface Situation<E extends Entry> {
    /** Oldest first. The last one is live. */
    stretches: readonly Stretch<E>[];
    marks: readonly Mark[];
    server: ServerCounts;
    /** The server then counts no ordinary messages. */
    isMuted: boolean;
    /** The client looks no further back. */
    isBudgetSpent: boolean;
}

export interface Tally<E> {
    /** Unread messages, corrections, and edits that add a mention, oldest first. */
    unread: readonly E[];
    /** The corrections among them. */
    corrections: readonly E[];
    /** Unread messages by scope. */
    counts: ReadonlyMap<string, number>;
    /** The scopes that may have more unread messages than were found. */
    open: ReadonlySet<string>;
    /** Older events could change the result. */
    needsOlder: boolean;
    /** How many of the latest events it takes to arrive at this result again. */
    depth: number;
    /** The newest event up to which everything is read, if a mark `EVERYWHERE` would move there. */
    floor: E | null;
}

const isMessage = ({ kind }: Entry): boolean => kind === "message" || kind === "undecrypted";
const isNews = (entry: Entry): boolean => isMessage(entry) || entry.mention !== null;

/** The corrections among entries that no mark covers. A message that is still unread will be seen in its latest form anyway. */
function correctionsIn<E extends Entry>(uncovered: readonly E[]): Set<E> {
    const unseen = new Set(uncovered.flatMap(({ id, isSeen }) => (isSeen ? [] : id)));

    return new Set(uncovered.filter(({ corrects }) => corrects !== null && !unseen.has(corrects)));
}

/** How far each scope is read, as indexes of these entries. */
export class ReadPositions {
    readonly #indexes = new Map<string, number>();

    constructor(entries: readonly Entry[], marks: readonly Mark[]) {
        const indexOf = new Map(entries.map(({ id }, index) => [id, index]));

        const start = entries.findLastIndex((entry) => entry.precedesMembership);
        this.#indexes.set(EVERYWHERE, start);

        for (const { scope, eventId } of marks)
            this.#indexes.set(scope, Math.max(this.#indexes.get(scope) ?? -1, indexOf.get(eventId) ?? -1));
    }

    /** -1 if none of the entries is read. */
    of(scope: string): number {
        return Math.max(this.#indexes.get(EVERYWHERE)!, this.#indexes.get(scope) ?? -1);
    }

    get newest(): number {
        return Math.max(...this.#indexes.values());
    }
}

export function tally<E extends Entry>(situation: Situation<E>): Tally<E> {
    const { stretches, marks, server } = situation;
    const live = stretches.at(-1)!;
    const entries = stretches.flatMap(({ events }) => events);
    const liveFrom = entries.length - live.events.length;
    const read = new ReadPositions(entries, marks);

    const afterMarks = entries.filter((entry, index) => index > read.of(entry.scope));
    const corrections = correctionsIn(afterMarks);
    const uncovered = afterMarks.filter((entry) => isNews(entry) || corrections.has(entry));
    const inLive = new Set(live.events);
    const found = countByScope(uncovered.filter((entry) => inLive.has(entry)));

    const hasAll = live.before === null || read.of(EVERYWHERE) >= liveFrom;
    const isClosed = (scope: string): boolean =>
        read.of(scope) >= liveFrom || live.events.some(({ id }) => id === scope);
    const isCounted = (scope: string): boolean =>
        scope !== MAIN && (found.get(scope) ?? 0) >= server.scopes.get(scope)!;
    const candidates = hasAll ? [] : [MAIN, ...server.scopes.keys()];
    const open = new Set(candidates.filter((scope) => !isClosed(scope) && !isCounted(scope)));

    // What precedes a gap only stands in until the gap is filled, because a mark may lie in it.
    const unread = uncovered.filter((entry) => inLive.has(entry) || open.has(entry.scope));
    const counts = countByScope(unread);

    // The server's counts miss replies in muted rooms, and those of bots. Without a mark `EVERYWHERE`, the search for them
    // would have no end, so it is only made where the server sees nothing.
    const mayHideReplies = !hasAll && (situation.isMuted || marks.some(({ scope }) => scope === EVERYWHERE));
    const needsOlder = open.size > 0 || mayHideReplies;
    const isSettled = open.size === 0 && (!mayHideReplies || situation.isBudgetSpent);

    for (const scope of open) counts.set(scope, Math.max(counts.get(scope) ?? 0, server.scopes.get(scope) ?? 0));

    const depth = entries.length - Math.max(read.of(EVERYWHERE), liveFrom);
    const floor = isSettled ? floorOf(entries, read, unread[0]) : null;

    return {
        unread,
        corrections: unread.filter((entry) => corrections.has(entry)),
        counts,
        open,
        needsOlder,
        depth,
        floor,
    };
}

function countByScope(entries: readonly Entry[]): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { scope } of entries.filter(isMessage)) counts.set(scope, (counts.get(scope) ?? 0) + 1);

    return counts;
}

/** It never passes the newest mark, so it tells other devices only what the marks already say. */
function floorOf<E extends Entry>(entries: readonly E[], read: ReadPositions, firstUnread: E | undefined): E | null {
    const end = Math.min(read.newest + 1, firstUnread ? entries.indexOf(firstUnread) : entries.length);

    return entries.slice(read.of(EVERYWHERE) + 1, end).findLast((entry) => entry.canCarryMark) ?? null;
}

/** The first unread message of a scope in one stretch. Undefined if the stretch does not reach back to a mark. */
export function firstUnreadIn<E extends Entry>(
    { events, before }: Stretch<E>,
    scope: string,
    marks: readonly Mark[],
): E | null | undefined {
    const read = new ReadPositions(events, marks).of(scope);
    if (read === -1 && before !== null) return undefined;

    return events.slice(read + 1).find((entry) => entry.scope === scope && isMessage(entry)) ?? null;
}

/**
 * The entries of a scope that count as read because the messages `seen` were on the screen: from the one after index
 * `read` to the last of those. Reactions and edits that follow it have no row of their own, and are included,
 * unless an edit adds a mention. They end before a correction.
 */
export function entriesSeen<E extends Entry>(
    entries: readonly E[],
    scope: string,
    read: number,
    seen: ReadonlySet<string>,
): E[] {
    const last = entries.findLastIndex((entry) => entry.scope === scope && seen.has(entry.id));
    if (last === -1) return [];

    const inScope = (entry: E): boolean => entry.scope === scope;
    const next = entries.findIndex(
        (one, index) => index > last && inScope(one) && (one.kind !== "other" || isNews(one)),
    );
    const covered = entries.slice(read + 1, next === -1 ? undefined : next).filter(inScope);

    // A message has no row while it is being decrypted, so it cannot have been seen.
    const corrections = correctionsIn(covered);
    const hidden = covered.findIndex((entry) => entry.kind === "undecrypted" || corrections.has(entry));

    return hidden === -1 ? covered : covered.slice(0, hidden);
}

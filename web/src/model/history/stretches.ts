/**
 * The parts of a timeline that the client has, and the gaps between them. Pure.
 *
 * A stretch is a run of events of which none is missing. Each end has the server's pagination token, so a gap is what
 * lies between the tokens of two stretches. The live stretch is the one that syncs continue. Events become neighbours
 * only with one of these proofs:
 *
 * - A sync that is not limited continues the previous one.
 * - A page continues the stretch whose token it was requested with. If no stretch has that token any more, it is ignored.
 * - Two stretches share an event, or the one ends at the token at which the other begins.
 *
 * So responses may arrive in any order, late, or twice.
 */

interface Identified {
    readonly id: string;
}

export interface Stretch<E> {
    readonly events: readonly E[];
    /** Leads to older events. Null at the beginning of the timeline. */
    readonly before: string | null;
    /** Leads to newer events. Null for the live stretch. */
    readonly after: string | null;
}

/** What a sync says about a timeline. */
export interface LivePart<E> {
    events: readonly E[];
    /** The token before the first of these events. */
    before: string | null;
    /** If events may be missing before these, the token at which the previous sync ended. */
    gapFrom: string | null;
}

/** Above the weight `max`, a stretch is cut down to about `kept`. */
export interface SizeLimit<E> {
    max: number;
    kept: number;
    weightOf?: (event: E) => number;
}

type Run<E> = { -readonly [Key in keyof Stretch<E>]: Stretch<E>[Key] };

/** Stretches besides the live and the shown one. They save requests when a gap is filled. */
const SPARE_MAX = 3;

export class Stretches<E extends Identified> {
    /** In the order in which they were begun. */
    #detached: Run<E>[] = [];
    #live: Run<E>;
    #shown: Run<E> | null = null;
    /** Pages can be faster than syncs, so the live stretch may go on after this event. It is never cut there. */
    #lastSynced: E | undefined;
    /** The token before an event, where one is known. A stretch can only be cut there. */
    readonly #tokens = new WeakMap<E, string>();
    /** The token after an event that has been the last of a page. */
    readonly #endTokens = new WeakMap<E, string>();

    constructor(before: string | null, events: readonly E[] = []) {
        this.#live = { events, before, after: null };
        this.#lastSynced = events.at(-1);
    }

    get live(): Stretch<E> {
        return this.#live;
    }

    /** The stretch on the screen. It stays the same when a gap opens after it. */
    get shown(): Stretch<E> {
        return this.#shown ?? this.#live;
    }

    /** The live one is the last. */
    get all(): readonly Stretch<E>[] {
        return [...this.#detached, this.#live];
    }

    show(stretch: Stretch<E>): void {
        this.#shown = stretch;
    }

    /** Nothing is on the screen any more. */
    hide(): void {
        this.#shown = null;
    }

    /** Returns true if there is a gap before the part. */
    addLive({ events, before, gapFrom }: LivePart<E>): boolean {
        const known = idsOf(this.#live);
        const lastKnown = events.findLastIndex(({ id }) => known.has(id));
        const hasGap = gapFrom !== null && lastKnown === -1;

        if (hasGap) {
            const last = this.#live.events.at(-1);

            this.#live.after = (last && last !== this.#lastSynced && this.#endTokens.get(last)) || gapFrom;
            this.#detached.push(this.#live);
            this.#live = { events: [], before, after: null };
        }

        this.#noteToken(events[0], before);
        this.#live.events = [...this.#live.events, ...events.slice(lastKnown + 1)];
        this.#lastSynced = events.at(-1) ?? (hasGap ? undefined : this.#lastSynced);
        this.#merge(this.#live);

        return hasGap;
    }

    /** Adds the response to a request for what precedes the token `from`. The events are in the timeline's order. */
    addOlder(from: string, events: readonly E[], before: string | null): void {
        const run = [this.#live, ...this.#detached].find((one) => one.before === from);
        if (!run) return;

        this.#noteToken(run.events[0], from);
        this.#noteToken(events[0], before);
        run.events = [...unknownTo(run, events), ...run.events];
        run.before = before;
        this.#merge(run);
    }

    /** Adds the response to a request for what follows the token `from`. */
    addNewer(from: string, events: readonly E[], after: string): void {
        const run = this.#detached.find((one) => one.after === from);
        if (!run) return;

        this.#noteToken(events[0], from);
        run.events = [...run.events, ...unknownTo(run, events)];
        run.after = after;
        this.#merge(run);
    }

    /** Adds events from anywhere in the timeline. */
    addDetached(events: readonly E[], before: string | null, after: string): void {
        const run = { events, before, after };

        this.#noteToken(events[0], before);
        this.#detached.push(run);
        this.#merge(run);
    }

    /** Cuts off one end of the shown stretch if it is too large. Returns true if it was. */
    trim(end: "older" | "newer", limit: SizeLimit<E>): boolean {
        const run = this.#shown ?? this.#live;

        return end === "older" ? this.#trimOlder(run, limit) : this.#trimNewer(run, limit);
    }

    /** Cuts off the beginning of the live stretch if it is too large, unless it is on the screen. */
    trimHidden(limit: SizeLimit<E>): void {
        if (this.#shown !== this.#live) this.#trimOlder(this.#live, limit);
    }

    /** Forgets this event and those before it. `token` is the one after it. */
    forgetUpTo(id: string, token: string): void {
        for (const run of [this.#live, ...this.#detached]) {
            const index = run.events.findIndex((event) => event.id === id);
            if (index === -1) continue;

            run.events = run.events.slice(index + 1);
            run.before = token;
        }
    }

    #trimOlder(run: Run<E>, limit: SizeLimit<E>): boolean {
        const newestFirst = run.events.toReversed();
        const first = newestFirst[this.#cutIn(newestFirst, limit)];
        if (!first || first === run.events[0] || this.#isAheadOfSyncs(run, first)) return false;

        run.events = run.events.slice(run.events.indexOf(first));
        run.before = this.#tokens.get(first)!;

        return true;
    }

    #trimNewer(run: Run<E>, limit: SizeLimit<E>): boolean {
        const cut = this.#cutIn(run.events, limit);
        if (cut <= 0 || this.#isAheadOfSyncs(run, run.events[cut]!)) return false;

        const token = this.#tokens.get(run.events[cut]!)!;
        if (run === this.#live) {
            this.#live = { events: run.events.slice(cut), before: token, after: null };
            this.#detached.push(run);
        }
        this.#shown = run;
        run.events = run.events.slice(0, cut);
        run.after = token;

        return true;
    }

    #isAheadOfSyncs(run: Run<E>, event: E): boolean {
        return run === this.#live && run.events.indexOf(event) > run.events.indexOf(this.#lastSynced!);
    }

    /** The index of the first event with a token, beyond those that are kept. -1 if there is nothing to cut. */
    #cutIn(events: readonly E[], { max, kept, weightOf = () => 1 }: SizeLimit<E>): number {
        if (events.length <= max) return -1;

        let weight = 0;
        let cut = -1;
        for (const [index, event] of events.entries()) {
            if (cut === -1 && weight >= kept && this.#tokens.has(event)) cut = index;
            weight += weightOf(event);
        }

        return weight > max ? cut : -1;
    }

    #noteToken(event: E | undefined, token: string | null): void {
        if (event && token !== null) this.#tokens.set(event, token);
    }

    /** Joins a stretch that has just grown with those that it touches. */
    #merge(run: Run<E>): void {
        for (const { events, after } of this.#detached)
            if (events.length > 0) this.#endTokens.set(events.at(-1)!, after!);

        for (const other of [...this.#detached, this.#live]) {
            if (other === run || !join(run, other)) continue;

            if (other === this.#shown) this.#shown = run;
            if (other === this.#live) this.#live = run;
            this.#detached = this.#detached.filter((one) => one !== other && one !== this.#live);
        }

        const spare = this.#detached.filter((one) => one !== this.#shown).slice(-SPARE_MAX);
        this.#detached = this.#detached.filter((one) => one === this.#shown || spare.includes(one));
    }
}

/**
 * Extends `run` by what `other` adds to it. Returns false if nothing proves that they touch. Where both cover the same
 * time, `run` counts, because it is more recent: the server may have removed or received events since.
 */
function join<E extends Identified>(run: Run<E>, other: Run<E>): boolean {
    const ids = idsOf(run);
    const first = other.events.findIndex(({ id }) => ids.has(id));
    const last = other.events.findLastIndex(({ id }) => ids.has(id));
    if (first === -1) return joinAtToken(run, other);

    const beginsInOther = first > 0 && other.events[first]!.id === run.events[0]!.id;
    const lastShared = run.events.findIndex(({ id }) => id === other.events[last]!.id);
    const endsInOther = lastShared === run.events.length - 1;

    // A sync never repeats what it has delivered, so the end of the live stretch must remain.
    const rest = other.events.slice(last + 1);
    if (rest.length > 0 && (endsInOther || other.after === null)) {
        run.events = [...run.events.slice(0, lastShared + 1), ...rest];
        run.after &&= other.after;
    }
    if (other.after === null) run.after = null;

    if (beginsInOther) {
        run.events = [...other.events.slice(0, first), ...run.events];
        run.before = other.before;
    }

    return true;
}

function joinAtToken<E>(run: Run<E>, other: Run<E>): boolean {
    const isOtherOlder = other.after !== null && other.after === run.before;
    const isOtherNewer = run.after !== null && run.after === other.before;
    if (!isOtherOlder && !isOtherNewer) return false;

    const [older, newer] = isOtherOlder ? [other, run] : [run, other];
    Object.assign(run, { events: [...older.events, ...newer.events], before: older.before, after: newer.after });

    return true;
}

function idsOf(run: Stretch<Identified>): Set<string> {
    return new Set(run.events.map(({ id }) => id));
}

function unknownTo<E extends Identified>(run: Stretch<E>, events: readonly E[]): E[] {
    const known = idsOf(run);

    return events.filter(({ id }) => !known.has(id));
}

/**
 * Where the user is reading in a timeline: the "new" line, the top of the screen, and what a jump has skipped.
 *
 * A read mark covers everything before it. So after a jump that the user has not meant as "I have read this", the mark
 * stays before the first message that would be lost, until that has been on the screen.
 */
import type { HeldEvent } from "../history/heldEvent.ts";

export class ReadingPlace {
    /** The message below the "new" line. */
    firstNew: string | null = null;
    /** The user has begun to read below that line, so it stays where it is. */
    isLineFixed = false;
    /** The first event that was last on the screen. */
    top: string | undefined;
    /** Unread messages that the mark must not pass unseen. */
    #skipped = new Set<HeldEvent>();
    /** What a jump has skipped is only known once the unread messages are. */
    #hasJumped = false;
    /** The last message that the user has read. A correction can keep the mark from following. */
    #reached: HeldEvent | undefined;

    /** The user has gone to a certain message, and will want to continue where they were. */
    noteJump(): void {
        this.#hasJumped = true;
    }

    /** The unread messages that the user has not read past. */
    ahead(unread: readonly HeldEvent[]): HeldEvent[] {
        return unread.slice(unread.indexOf(this.#reached!) + 1);
    }

    skip(messages: readonly HeldEvent[]): void {
        for (const held of messages) this.#skipped.add(held);
    }

    forgetSkipped(): void {
        this.#skipped.clear();
        this.#hasJumped = false;
    }

    /** The first skipped message that is still unread. `unread` is in the timeline's order. */
    firstSkipped(unread: readonly HeldEvent[]): HeldEvent | undefined {
        return unread.find((held) => this.#skipped.has(held));
    }

    /** Returns the events up to which the mark may move. `isKnown`: the search for the first unread message has ended. */
    onSeen(eventIds: readonly string[], all: readonly HeldEvent[], isKnown: boolean): string[] {
        const isLocked = ({ event }: HeldEvent): boolean => event.isDecryptionFailure();
        const unread = all.filter((held) => !isLocked(held));
        this.top = eventIds[0];
        this.isLineFixed = true;

        // The message at which the mark waits was deleted, or read on another device. The next one takes its place.
        for (const held of this.#skipped) {
            if (unread.includes(held)) continue;

            this.#skipped.delete(held);
            this.#hasJumped = true;
        }

        if (this.#hasJumped && isKnown) {
            const ahead = this.ahead(unread);
            this.skip(ahead.filter((held, index) => index === 0 || (held.mention === held.id && !held.isSeen)));
            this.#hasJumped = false;
        }

        for (const held of unread.filter(({ id }) => eventIds.includes(id))) {
            this.#skipped.delete(held);
            held.isSeen = true;
        }
        if (this.#hasJumped) return [];

        const stop = this.firstSkipped(unread);
        const before = stop ? unread.slice(0, unread.indexOf(stop)) : unread;
        const read = before.filter((held) => held === this.#reached || eventIds.includes(held.id));

        // Messages without their key take one line, so passing that line is not reading them.
        const firstLocked = all.findIndex(isLocked);
        this.#reached = read.findLast((held) => firstLocked === -1 || all.indexOf(held) < firstLocked);

        return [...(stop ? [] : eventIds), ...read.map(({ id }) => id)];
    }
}

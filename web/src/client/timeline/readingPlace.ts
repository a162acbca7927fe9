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

    skip(messages: readonly HeldEvent[]): void {
        for (const held of messages) this.#skipped.add(held);
    }

    forgetSkipped(): void {
        this.#skipped.clear();
    }

    /** The first skipped message that is still unread. `unread` is in the timeline's order. */
    firstSkipped(unread: readonly HeldEvent[]): HeldEvent | undefined {
        return unread.find((held) => this.#skipped.has(held));
    }

    /** Returns those of the events on the screen up to which the mark may move. */
    onSeen(eventIds: readonly string[], unread: readonly HeldEvent[]): string[] {
        this.top = eventIds[0];
        this.isLineFixed = true;

        for (const held of unread.filter(({ id }) => eventIds.includes(id))) {
            this.#skipped.delete(held);
            held.isSeen = true;
        }

        const stop = this.firstSkipped(unread);
        if (!stop) return [...eventIds];

        const before = new Set(unread.slice(0, unread.indexOf(stop)).map(({ id }) => id));

        return eventIds.filter((id) => before.has(id));
    }
}

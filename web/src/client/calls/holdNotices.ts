/** Who has put the call on hold. Their device repeats a notice, so it also reaches those who join or reconnect later. */

/** The topic of the notices. */
export const HOLD = "io.alphorn.hold";
const HELD = "held";
/** A notice comes every second. This covers the loss of the one that ends the hold. */
const LIFETIME_MS = 5_000;

export const holdNotice = (held: boolean): string => (held ? HELD : "resumed");

export class HoldNotices {
    readonly #receivedAt = new Map<string, number>();

    receive(identity: string, message: string): void {
        if (message === HELD) this.#receivedAt.set(identity, performance.now());
        else this.#receivedAt.delete(identity);
    }

    isHolding(identity: string): boolean {
        return performance.now() - (this.#receivedAt.get(identity) ?? -Infinity) < LIFETIME_MS;
    }
}

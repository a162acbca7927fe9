/**
 * Whose turn it is in a push-to-talk call. Each device draws a ticket above all that it knows, and the lowest one speaks.
 * No node decides, so the order survives the failure of any of them.
 */

/** Devices repeat their tickets. One that is silent for this long has lost its connection. */
const TICKET_LIFETIME_MS = 4_000;
const TURN_MAX_MS = 60_000;
/** Numbers only decide between tickets that arrive this close together, so that no number takes a turn away. */
const SIMULTANEOUS_MS = 1_000;
const NUMBER_MAX = 1e9;

interface Ticket {
    device: string;
    number: number;
    arrivedAt: number;
    repeatedAt: number;
    speakingSince: number | null;
}

export class TalkQueue {
    #tickets: Ticket[] = [];

    nextNumber(): number {
        return Math.min(NUMBER_MAX, 1 + Math.max(0, ...this.#tickets.map((ticket) => ticket.number)));
    }

    /** Notes the ticket of a device. Null returns it. */
    note(device: string, number: number | null, now: number): void {
        const known = this.#tickets.find((ticket) => ticket.device === device);
        if (known?.number === number) {
            known.repeatedAt = now;
            return;
        }
        this.#tickets = this.#tickets.filter((ticket) => ticket !== known);
        if (number === null) return;
        const isAhead = (other: Ticket): boolean =>
            now - other.arrivedAt > SIMULTANEOUS_MS ||
            (other.number === number ? other.device < device : other.number < number);
        const place = this.#tickets.map(isAhead).lastIndexOf(true) + 1;
        this.#tickets.splice(place, 0, { device, number, arrivedAt: now, repeatedAt: now, speakingSince: null });
    }

    /** Returns the device that speaks, followed by those that wait. */
    advance(now: number): string[] {
        this.#tickets = this.#tickets.filter((ticket) => now - ticket.repeatedAt <= TICKET_LIFETIME_MS);
        const queue = this.#tickets.filter((ticket) => now - (ticket.speakingSince ?? now) < TURN_MAX_MS);
        if (queue[0]) queue[0].speakingSince ??= now;
        return queue.map((ticket) => ticket.device);
    }
}

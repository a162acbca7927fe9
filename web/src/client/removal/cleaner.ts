/** Applies the changes of messages to one place of this device, in batches, and again after a failure. */
import type { MessageChange } from "../../model/messageChange.ts";
import { RetriedWork } from "./retriedWork.ts";

/** If more changes wait for a place that fails, their rooms are dropped there instead. */
const FAILED_MAX = 10_000;

/** Has to begin dropping the rooms of `missed` before it waits for anything. */
export type Clean = (changes: readonly MessageChange[]) => Promise<unknown>;

export class Cleaner {
    readonly work: RetriedWork;
    /** The rooms that a later page has to drop, because it will not learn of the changes that have failed here. */
    failedRooms: string[] = [];
    #pending: MessageChange[] = [];
    #drops: Promise<unknown>[] = [];

    /** `afterRun` is part of each run, also of one that fails. */
    constructor(
        readonly place: string,
        stopped: AbortSignal,
        private readonly clean: Clean,
        afterRun: () => Promise<void>,
    ) {
        this.work = new RetriedWork(`removal from ${place}`, stopped, () => this.#run().finally(afterRun));
    }

    get isDone(): boolean {
        return this.work.running === null && this.#pending.length + this.#drops.length === 0;
    }

    add(change: MessageChange): void {
        // A room is dropped at once, ahead of the events that follow in the same sync response.
        if (change.kind === "missed") this.#drops.push(this.clean([change]).catch(() => this.#pending.push(change)));
        else this.#pending.push(change);

        this.work.request();
    }

    async #run(): Promise<void> {
        await Promise.all(this.#drops.splice(0));
        const batch = this.#pending.splice(0);

        try {
            await this.clean(batch);
            this.failedRooms = [];
        } catch (error) {
            this.#pending = condensed([...batch, ...this.#pending]);
            // Expiry is reported at every start.
            this.failedRooms = roomsOf(this.#pending.filter(({ kind }) => kind !== "expired"));
            throw error;
        }
    }
}

export const roomsOf = (changes: readonly MessageChange[]): string[] => [
    ...new Set(changes.map(({ roomId }) => roomId)),
];

function condensed(changes: readonly MessageChange[]): MessageChange[] {
    const keyOf = (change: MessageChange): string =>
        `${change.kind} ${change.roomId} ${"eventId" in change ? change.eventId : ""}`;
    const latest = [...new Map(changes.map((change) => [keyOf(change), change])).values()];

    return latest.length > FAILED_MAX ? roomsOf(latest).map((roomId) => ({ kind: "missed", roomId })) : latest;
}

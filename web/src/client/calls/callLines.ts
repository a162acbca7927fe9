/** The calls of this device: the one in which the user talks, and one on hold. */
import type { CallPhase } from "../../model/callState.ts";
import { WritableStore } from "../../model/store.ts";
import { Failure } from "../failures.ts";

export interface Line {
    readonly roomId: string;
    getSnapshot(): { phase: CallPhase };
    setHeld(held: boolean): void;
    leave(how?: "left" | "moved"): Promise<void>;
}

/** A call that has ended stays for a while, to show why. */
export const isLive = (call: Line | null): boolean => call !== null && call.getSnapshot().phase !== "ended";

export class CallLines<Call extends Line> {
    readonly active = new WritableStore<Call | null>(null);
    /** Only the user resumes it, because that opens the microphone. */
    readonly held = new WritableStore<Call | null>(null);
    /** Also those that have ended on hold, and may still move. */
    readonly #onHold = new WeakSet<Call>();

    /**
     * Makes the call of a room the active one, and holds the other. Returns null if this device is in it already. A call
     * that moves to this room passes its place on.
     */
    open(roomId: string, create: (onClosed: () => void) => Call, replaces?: Call): Call | null {
        void replaces?.leave("moved");
        const staysHeld = replaces && (this.#onHold.has(replaces) || isLive(this.active.getSnapshot()));

        const live = this.all().filter(isLive);
        const existing = live.find((call) => call.roomId === roomId);
        if (existing === this.held.getSnapshot()) this.swap();
        if (existing) return null;
        if (live.length > 1 || (staysHeld && isLive(this.held.getSnapshot()))) throw new Failure("two-calls");

        const call: Call = create(() => this.#remove(call));
        const [other = null] = live;
        if (staysHeld) this.#place(other, call);
        else this.#place(call, other);

        return call;
    }

    /** Holds the active call and resumes the held one. Either can be missing. */
    swap(): void {
        this.#place(this.held.getSnapshot(), this.active.getSnapshot());
    }

    all(): Call[] {
        return [this.active.getSnapshot(), this.held.getSnapshot()].filter((call) => call !== null);
    }

    async leaveAll(): Promise<void> {
        await Promise.all(this.all().map((call) => call.leave()));
    }

    #place(active: Call | null, held: Call | null): void {
        // In this order, the two calls never have the microphone at once.
        held?.setHeld(true);
        active?.setHeld(false);

        if (held) this.#onHold.add(held);
        if (active) this.#onHold.delete(active);

        this.held.set(isLive(held) ? held : null);
        this.active.set(isLive(active) ? active : null);
    }

    #remove(call: Call): void {
        for (const line of [this.active, this.held]) if (line.getSnapshot() === call) line.set(null);
    }
}

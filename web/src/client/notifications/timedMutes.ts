/**
 * Mutes that end by themselves. The end is in the room's account data, which the server applies to pushes. The push rules stay as
 * they are, so nobody has to restore them (docs/decisions/0157-a-timed-mute-is-no-push-rule.md).
 */
import { ClientEvent, RoomEvent, type MatrixClient } from "matrix-js-sdk";
import { Store } from "../../model/store.ts";
import { serverNow } from "../serverTime.ts";

const TIMED_MUTE_TYPE = "io.alphorn.mute";

/** Timers stand still while a device sleeps, so the clock is read again after this time. */
const CHECK_MS_MAX = 30_000;

/** A `Date` cannot be later. */
const TIME_MS_MAX = 8.64e15;

/** The end of a room's timed mute, or null if none is running. */
export function timedMuteEnd(client: MatrixClient, roomId: string): number | null {
    const until: unknown = client.getRoom(roomId)?.getAccountData(TIMED_MUTE_TYPE)?.getContent().until;
    const isRunning = typeof until === "number" && Number.isInteger(until) && until > serverNow();
    return isRunning ? Math.min(until, TIME_MS_MAX) : null;
}

/** Null ends the mute. */
export async function setTimedMuteEnd(client: MatrixClient, roomId: string, until: number | null): Promise<void> {
    const content = until === null ? {} : { until: Math.round(until) };
    await client.setRoomAccountData(roomId, TIMED_MUTE_TYPE as never, content as never);
}

/** The ends of the running mutes, by room. */
export class TimedMutes extends Store<ReadonlyMap<string, number>> {
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(private readonly client: MatrixClient) {
        super(new Map());
    }

    start(): void {
        this.client.on(RoomEvent.AccountData, (event, room) => {
            if (event.getType() === TIMED_MUTE_TYPE) this.#update([room.roomId]);
        });
        // The SDK knows a new room only after it has announced its account data.
        this.client.on(ClientEvent.Room, (room) => {
            if (room.getAccountData(TIMED_MUTE_TYPE)) this.#update([room.roomId]);
        });
        this.#update(this.client.getRooms().map((room) => room.roomId));
    }

    #update(changed: readonly string[]): void {
        const before = this.getSnapshot();
        const ends = new Map<string, number>();
        for (const roomId of [...before.keys(), ...changed]) {
            const end = timedMuteEnd(this.client, roomId);
            if (end !== null) ends.set(roomId, end);
        }

        clearTimeout(this.#timer);
        const waitMs = Math.min(Math.min(...ends.values()) - serverNow(), CHECK_MS_MAX);
        if (ends.size > 0) this.#timer = setTimeout(() => this.#update([]), waitMs);

        if (ends.size === before.size && [...ends].every(([roomId, end]) => before.get(roomId) === end)) return;
        this.set(ends);

        // Whatever shows the levels of rooms follows the push rules.
        const rules = this.client.getAccountData("m.push_rules" as never);
        if (rules) this.client.emit(ClientEvent.AccountData, rules, rules);
    }
}

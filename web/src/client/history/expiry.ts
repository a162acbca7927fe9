/**
 * Notices when messages reach the end of their room's lifetime, also without a server. This is the only timer for that.
 *
 * A room is looked at when its oldest loaded message is due. The device also stores messages that are not loaded, so a room
 * with a lifetime is reported at least once a minute.
 */
import { ClientEvent, type MatrixClient } from "matrix-js-sdk";
import type { MessageChange } from "../../model/messageChange.ts";
import { debounceOnce } from "../../model/store.ts";
import { roomLifetime, serverLifetimes } from "../events/messageLifetime.ts";
import { serverNow } from "../serverTime.ts";
import type { Change, RoomHistory } from "./roomHistory.ts";

const REPORT_INTERVAL_MS = 60_000;
/** Changes come in bursts, one for each decrypted message. */
const CHECK_DELAY_MS = 100;

interface Histories {
    readonly all: RoomHistory[];
    of(roomId: string): RoomHistory | undefined;
    onChange(listener: (roomId: string, change: Change) => void): unknown;
    reportChange(change: MessageChange): void;
}

interface Watched {
    lifetime: number;
    /** What was last reported. */
    before: number;
    dueAt: number;
}

export class Expiry {
    readonly #watched = new Map<RoomHistory, Watched>();
    readonly #changed = new Set<RoomHistory>();
    readonly #checkSoon = debounceOnce(() => this.#check(), CHECK_DELAY_MS);
    #timer: ReturnType<typeof setTimeout> | undefined;

    constructor(
        private readonly client: MatrixClient,
        private readonly histories: Histories,
    ) {
        const note = (history: RoomHistory | undefined): void => {
            if (!history || (!this.#watched.has(history) && roomLifetime(history.room) === null)) return;

            this.#changed.add(history);
            this.#checkSoon();
        };
        histories.onChange((roomId, change) => change === "events" && note(histories.of(roomId)));
        serverLifetimes.subscribe(() => histories.all.forEach(note));

        // Timers stand still while a device sleeps, and the server's time can differ from the one that was assumed.
        const wake = (): void => void (this.#watched.size > 0 && this.#checkSoon());
        client.on(ClientEvent.Sync, wake);
        globalThis.document?.addEventListener("visibilitychange", wake);
    }

    #check(): void {
        clearTimeout(this.#timer);
        if (!this.client.clientRunning) return;

        const now = serverNow();
        const due = [...this.#watched].flatMap(([history, { dueAt }]) => (dueAt <= now ? [history] : []));
        const rooms = new Set([...due, ...this.#changed]);
        this.#changed.clear();
        for (const history of rooms) this.#checkRoom(history, now);

        const next = [...this.#watched.values()].reduce((earliest, { dueAt }) => Math.min(earliest, dueAt), Infinity);
        if (next < Infinity) this.#timer = setTimeout(this.#checkSoon, Math.min(next - now, REPORT_INTERVAL_MS));
    }

    #checkRoom(history: RoomHistory, now: number): void {
        const { roomId } = history.room;
        const known = this.#watched.get(history);
        const lifetime = this.histories.of(roomId) === history ? roomLifetime(history.room) : null;
        const before = now - (lifetime ?? Infinity);

        // A longer lifetime, or a clock that was ahead, moves the limit back.
        const previous = known?.before ?? -Infinity;
        const [from, to] = [Math.min(previous, before), Math.max(previous, before)];
        const messages = history.held.all.filter(({ event }) => !event.isState());
        const passed = messages.filter(({ at }) => at >= from && at < to);
        for (const held of passed) held.describeAgain();

        const hasChanged = passed.length > 0 || lifetime !== known?.lifetime;
        if (hasChanged) history.onChange("events");
        if (lifetime === null) return void this.#watched.delete(history);

        const isReported = hasChanged || before - previous >= REPORT_INTERVAL_MS;
        const reported = isReported ? before : previous;
        const oldest = messages.reduce((least, { at }) => (at >= before ? Math.min(least, at) : least), Infinity);
        const dueAt = Math.min(oldest + 1, reported + REPORT_INTERVAL_MS) + lifetime;

        this.#watched.set(history, { lifetime, before: reported, dueAt });
        if (isReported) this.histories.reportChange({ kind: "expired", roomId, before });
    }
}

/** What the person has not seen in each room: the model of `model/history/unread.ts`, applied to the histories. */
import type { MatrixClient } from "matrix-js-sdk";
import { MAIN, tally, type Tally } from "../../model/history/unread.ts";
import { notificationLevel } from "../notifications/notificationLevel.ts";
import type { HeldEvent } from "./heldEvent.ts";
import type { Histories } from "./histories.ts";
import { LookBack, type Search } from "./lookBack.ts";
import type { RoomHistory } from "./roomHistory.ts";

export interface RoomUnread extends Tally<HeldEvent> {
    /** The unread messages of the room and its threads. */
    total: number;
    /** The unread messages that mention the person, oldest first. */
    mentions: readonly HeldEvent[];
    /** The ids of the messages that have an unread correction, the oldest correction first. */
    corrected: readonly string[];
}

/** `beyond`: the first unread message is further back than the client looks by itself. */
export type Knowledge = "known" | "beyond" | Exclude<Search, "spent">;

export class Unread {
    readonly lookBack: LookBack;
    readonly #rooms = new WeakMap<RoomHistory, RoomUnread>();

    constructor(
        private readonly client: MatrixClient,
        histories: Histories,
    ) {
        histories.onChange((roomId, change) => {
            const history = histories.of(roomId);
            if (history && change === "events") this.#rooms.delete(history);
        });

        this.lookBack = new LookBack(client, histories, (history) => this.of(history));
    }

    of(history: RoomHistory): RoomUnread {
        const unread = this.#rooms.get(history) ?? this.#count(history);

        this.#rooms.set(history, unread);

        return unread;
    }

    /** Whether the first unread message of the main timeline or of a thread is known. */
    knowledgeOf(history: RoomHistory, scope: string): Knowledge {
        const { open, needsOlder } = this.of(history);
        const search = this.lookBack.stateOf(history);

        if (history.hasUnproven) return "failed";
        if (search === "spent") return open.has(scope) ? "beyond" : "known";

        return open.has(scope) || (scope !== MAIN && needsOlder) ? search : "known";
    }

    /** Whether all mentions of a room are known. `unchecked`: some messages are out of reach, or lack their key. */
    stateOf(history: RoomHistory): "known" | "searching" | "unchecked" {
        const { unread, open, needsOlder } = this.of(history);
        const search = this.lookBack.stateOf(history);

        if ((needsOlder && search === "searching") || unread.some(({ kind }) => kind === "undecrypted"))
            return "searching";
        const isLocked = unread.some(({ event }) => event.isDecryptionFailure());

        return open.size > 0 || (needsOlder && search === "failed") || isLocked || history.hasUnproven
            ? "unchecked"
            : "known";
    }

    #count(history: RoomHistory): RoomUnread {
        const { room } = history;
        const found = tally({
            stretches: history.news.all,
            marks: history.receipts.own,
            server: history.serverCounts,
            isMuted: ["mentions", "none"].includes(notificationLevel(this.client, room.roomId)),
            isBudgetSpent: this.lookBack.stateOf(history) === "spent",
        });

        const mentioning = found.unread
            .filter((held) => !held.isSeen)
            .flatMap((held) => history.held.find(held.mention ?? "") ?? []);
        const total = [...found.counts.values()].reduce((sum, count) => sum + count, 0);

        const corrected = new Set(found.corrections.flatMap(({ corrects }) => corrects ?? []));

        return { ...found, total, mentions: [...new Set(mentioning)], corrected: [...corrected] };
    }
}

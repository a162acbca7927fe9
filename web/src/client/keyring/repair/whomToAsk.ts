/** Chooses the members who are asked for a key. */
import { HISTORY_SHARED } from "../../../model/keyRepair.ts";
import { serverNow } from "../../serverTime.ts";
import type { MatrixClient, Room } from "matrix-js-sdk";
import type { OwnGap } from "../../../model/keyRepair.ts";
import { isHook } from "../../../model/names.ts";
import { fetchEntitlements } from "./protocol.ts";
import { isLargeRoom } from "../../sdk/largeRooms.ts";

/** Besides the author. */
const OTHERS_MAX = 4;

/** Besides those. In a large room, members who are chosen blindly may not even have signed in. */
const READERS_MAX = 3;

/** Colleagues work in shifts, so a newcomer asks more of them. */
const AUTHORS_MAX = 10;

/** Nobody else is bothered while an inviter's keys may be on their way. */
const INVITER_WAIT_MS = 20_000;

export class Helpers {
    readonly #others = new Map<string, string[]>();
    readonly #inviters = new Map<string, string[]>();
    /** Each reader keeps their lot, so that the same few are asked for all gaps. */
    readonly #lots = new Map<string, number>();

    constructor(private readonly client: MatrixClient) {}

    async of(gap: OwnGap): Promise<string[]> {
        const room = this.client.getRoom(gap.room);
        if (!room) return [];
        // An inviter passes them on by themselves. An import or a directory is none, so colleagues are asked too.
        if (gap.beforeJoining)
            return [...new Set([...(await this.#inviter(room)), ...(await this.#welcomers(room, gap))])];
        const asksAuthor = gap.sender !== room.myUserId && room.getMember(gap.sender)?.membership !== "ban";
        const others = [...(await this.#otherMembers(room)), ...this.#readers(room, gap)];
        return [...new Set([...(asksAuthor ? [gap.sender] : []), ...others])];
    }

    /** Members whose read receipts cover the message, and who therefore probably have its key. */
    #readers(room: Room, gap: OwnGap): string[] {
        const events = room.getLiveTimeline().getEvents();
        // A message that is not loaded is older than all that are.
        const position = events.findIndex((event) => event.getId() === gap.event);
        const receipts = events.slice(Math.max(0, position)).flatMap((event) => room.getReceiptsForEvent(event));

        // A large room loads only some of its members.
        const isMember = (id: string): boolean => (room.getMember(id)?.membership ?? "join") === "join";
        const readers = [...new Set(receipts.map(({ userId }) => userId))].filter(
            (id) => id !== gap.sender && isMember(id) && isOtherPerson(room, id),
        );

        return readers.sort((one, other) => this.#lotOf(one) - this.#lotOf(other)).slice(0, READERS_MAX);
    }

    #lotOf(userId: string): number {
        const lot = this.#lots.get(userId) ?? Math.random();
        this.#lots.set(userId, lot);
        return lot;
    }

    /** The same people for all gaps, so that the answer of one suffices. */
    async #welcomers(room: Room, gap: OwnGap): Promise<string[]> {
        if (!["shared", "world_readable"].includes(room.getHistoryVisibility())) return [];
        if ((await this.#inviter(room)).length > 0 && serverNow() - gap.since < INVITER_WAIT_MS) return [];
        const events = [...room.getLiveTimeline().getEvents()].reverse();
        const senders = (type: string, count: number): string[] =>
            [...new Set(events.filter((event) => event.getWireType() === type).map((event) => event.getSender()!))]
                .filter((id) => id !== room.myUserId)
                .slice(0, count);
        return [
            ...senders(HISTORY_SHARED, OTHERS_MAX),
            ...senders("m.room.encrypted", AUTHORS_MAX),
            ...(await this.#otherMembers(room)),
        ];
    }

    async #inviter(room: Room): Promise<string[]> {
        const known = this.#inviters.get(room.roomId);
        if (known) return known;
        const { invited_by: inviter } = await fetchEntitlements(this.client, room.roomId, room.myUserId, []);
        this.#inviters.set(room.roomId, inviter ? [inviter] : []);
        return inviter ? [inviter] : [];
    }

    /** Half of them have written lately, and the others are chosen by lot, so that each start tries new ones. */
    async #otherMembers(room: Room): Promise<string[]> {
        const known = this.#others.get(room.roomId);
        if (known) return known;
        // In large rooms only members who are already known are considered.
        if (!isLargeRoom(room)) await room.loadMembersIfNeeded();
        const canHelp = (id: string): boolean => room.getMember(id)?.membership === "join" && isOtherPerson(room, id);
        const authors = room
            .getLiveTimeline()
            .getEvents()
            .filter((event) => event.isEncrypted());
        const recent = [...new Set(authors.map((event) => event.getSender()!).reverse())].filter(canHelp);
        const drawn = room
            .getJoinedMembers()
            .map(({ userId }) => ({ userId, lot: Math.random() }))
            .sort((one, other) => one.lot - other.lot)
            .map(({ userId }) => userId);
        const chosen = [...new Set([...recent.slice(0, OTHERS_MAX / 2), ...drawn.filter(canHelp)])].slice(
            0,
            OTHERS_MAX,
        );
        this.#others.set(room.roomId, chosen);
        return chosen;
    }
}

function isOtherPerson(room: Room, userId: string): boolean {
    return userId !== room.myUserId && !isHook(userId, room.myUserId) && !userId.startsWith("@_");
}

/** Chooses the members who are asked for a key. */
import { HISTORY_SHARED } from "../../../model/keyRepair.ts";
import { serverNow } from "../../serverTime.ts";
import { ReceiptType, type MatrixClient, type Room } from "matrix-js-sdk";
import type { OwnGap } from "../../../model/keyRepair.ts";
import { isHook } from "../../../model/names.ts";
import { fetchEntitlements } from "./protocol.ts";
import { isLargeRoom } from "../../sdk/largeRooms.ts";

/** Besides the author. */
const OTHERS_MAX = 4;

/** Colleagues work in shifts, so a newcomer asks more of them. */
const AUTHORS_MAX = 10;

/** Nobody else is bothered while an inviter's keys may be on their way. */
const INVITER_WAIT_MS = 20_000;

export class Helpers {
    readonly #others = new Map<string, string[]>();
    readonly #inviters = new Map<string, string[]>();

    constructor(private readonly client: MatrixClient) {}

    async of(gap: OwnGap): Promise<string[]> {
        const room = this.client.getRoom(gap.room);
        if (!room) return [];
        // An inviter passes them on by themselves. An import or a directory is none, so colleagues are asked too.
        if (gap.beforeJoining)
            return [...new Set([...(await this.#inviter(room)), ...(await this.#welcomers(room, gap))])];
        const asksAuthor = gap.sender !== room.myUserId && room.getMember(gap.sender)?.membership !== "ban";
        return [...new Set([...(asksAuthor ? [gap.sender] : []), ...(await this.#otherMembers(room, gap))])];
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
            ...(await this.#otherMembers(room, gap)),
        ];
    }

    async #inviter(room: Room): Promise<string[]> {
        const known = this.#inviters.get(room.roomId);
        if (known) return known;
        const { invited_by: inviter } = await fetchEntitlements(this.client, room.roomId, room.myUserId, []);
        this.#inviters.set(room.roomId, inviter ? [inviter] : []);
        return inviter ? [inviter] : [];
    }

    /**
     * Half of them have written lately. The others are chosen by lot, so that each start tries new ones, and preferably among
     * the readers of the room's first gap: in a crowd, other members may not even have signed in.
     */
    async #otherMembers(room: Room, gap: OwnGap): Promise<string[]> {
        const known = this.#others.get(room.roomId);
        if (known) return known;
        // In large rooms only members who are already known are considered.
        if (!isLargeRoom(room)) await room.loadMembersIfNeeded();
        const readers = readersOf(room, gap.event);
        const canHelp = (id: string): boolean =>
            id !== room.myUserId &&
            (room.getMember(id) ? room.getMember(id)?.membership === "join" : readers.has(id)) &&
            !isHook(id, room.myUserId) &&
            !id.startsWith("@_");
        const authors = room
            .getLiveTimeline()
            .getEvents()
            .filter((event) => event.isEncrypted());
        const recent = [...new Set(authors.map((event) => event.getSender()!).reverse())].filter(canHelp);
        const drawn = [...shuffled([...readers]), ...shuffled(room.getJoinedMembers().map(({ userId }) => userId))];
        const chosen = [...new Set([...recent.slice(0, OTHERS_MAX / 2), ...drawn.filter(canHelp)])].slice(
            0,
            OTHERS_MAX,
        );
        this.#others.set(room.roomId, chosen);
        return chosen;
    }
}

/**
 * The members whose read receipts cover a message, and who therefore probably have its key. For an older message, or one
 * in a thread, all recent readers count: they have at least signed in.
 */
function readersOf(room: Room, eventId: string): Set<string> {
    const events = room.getLiveTimeline().getEvents();
    const position = events.findIndex((event) => event.getId() === eventId);
    const later = events.slice(Math.max(position, 0));
    const laterIds = new Set(later.map((event) => event.getId()));

    // The SDK makes up a receipt for the sender of each event, even of a join.
    const hasSentOne = (userId: string): boolean =>
        laterIds.has(room.getReadReceiptForUserId(userId, true, ReceiptType.Read)?.eventId);
    return new Set(later.flatMap((event) => room.getUsersReadUpTo(event)).filter(hasSentOne));
}

function shuffled(userIds: readonly string[]): string[] {
    return userIds
        .map((userId) => ({ userId, lot: Math.random() }))
        .sort((one, other) => one.lot - other.lot)
        .map(({ userId }) => userId);
}

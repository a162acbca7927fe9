/** The names of single members of large rooms, for mentions. Loading all members would cost each reader too much. */
import { EventType, RoomStateEvent, type Room } from "matrix-js-sdk";
import { logged } from "../../model/failureLog.ts";
import { cleanName, localpart } from "../../model/names.ts";
import { Store } from "../../model/store.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { shownName } from "../people/namesakes.ts";

const REQUESTS_MAX = 200;

export class MemberNames extends Store<ReadonlyMap<string, string>> {
    readonly #requested = new Set<string>();

    constructor() {
        super(new Map());
    }

    /** The name of a current or former member, otherwise null. The store changes when a missing one arrives. */
    find(room: Room | null, userId: string): string | null {
        if (room?.getMember(userId)) return shownName(room, userId);
        if (!room || !isLargeRoom(room) || room.membersLoaded()) return null;

        const key = `${room.roomId} ${userId}`;
        if (!this.#requested.has(key) && this.#requested.size < REQUESTS_MAX)
            this.#fetch(key, room, userId).catch(logged("memberNames"));

        return this.getSnapshot().get(key) ?? null;
    }

    /** Calls `listener` when `find` returns other names than those `shown`, by user id. Returns a function that ends this. */
    watch(room: Room, shown: ReadonlyMap<string, string | null>, listener: () => void): () => void {
        const compare = (): void => {
            if ([...shown].some(([userId, name]) => this.find(room, userId) !== name)) listener();
        };

        const unsubscribe = this.subscribe(compare);
        room.on(RoomStateEvent.Update, compare);
        compare();

        return () => {
            unsubscribe();
            room.off(RoomStateEvent.Update, compare);
        };
    }

    async #fetch(key: string, room: Room, userId: string): Promise<void> {
        this.#requested.add(key);
        const { displayname } = await room.client.getStateEvent(room.roomId, EventType.RoomMember, userId);

        const name = cleanName(typeof displayname === "string" ? displayname : "", localpart(userId));
        this.set(new Map(this.getSnapshot()).set(key, name));
    }
}

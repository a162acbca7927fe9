/** The meetings of the signed-in user, and those in which somebody waits for them. */
import { ClientEvent, RoomEvent, RoomStateEvent, SyncState, type MatrixClient, type Room } from "matrix-js-sdk";
import { MEETING_EVENT } from "../../model/meetings.ts";
import { debounceOnce, WritableStore } from "../../model/store.ts";
import { orderOf, type CallOrder } from "../calls/callOrder.ts";
import { serverNow } from "../serverTime.ts";
import { MeetingsApi, type Schemas } from "../calls/meetingsApi.ts";
import { logged } from "../../model/failureLog.ts";

const CHECK_INTERVAL_MS = 60_000;
const RELOAD_DELAY_MS = 200;

const isMeetingRoom = (room: Room): boolean => room.currentState.getStateEvents(MEETING_EVENT, "") !== null;

export class Meetings {
    readonly api: MeetingsApi;
    /** Null until it is loaded. Offline, the last list remains. */
    readonly list = new WritableStore<Schemas["MeetingList"] | null>(null);
    readonly hasFailed = new WritableStore(false);
    /** The meetings of which this user is a host, while people ask to join, by room. */
    readonly knockedOn = new WritableStore<ReadonlyMap<string, CallOrder>>(new Map());
    readonly reload = debounceOnce(() => void this.#load(), RELOAD_DELAY_MS);
    readonly #watched = new WeakSet<Room>();
    #loadedAt = 0;

    constructor(private readonly sdk: MatrixClient) {
        this.api = new MeetingsApi(sdk);
        sdk.on(RoomStateEvent.Events, (event) => {
            if (event.getType() === MEETING_EVENT) this.reload();
        });
        // An invitation does not tell whether its room is a meeting.
        sdk.on(RoomEvent.MyMembership, (room, membership, before) => {
            if (membership === "invite" || before === "invite" || isMeetingRoom(room)) this.reload();
        });
        sdk.on(ClientEvent.Sync, (state, before) => {
            const isBack =
                before !== SyncState.Syncing && (before !== SyncState.Prepared || this.hasFailed.getSnapshot());
            if (state === SyncState.Syncing && isBack) this.reload();
        });
        setInterval(() => this.#isOutdated() && this.reload(), CHECK_INTERVAL_MS);
        this.reload();
    }

    /** A series has a new next occurrence after each one. People who are only invited get no event about changes. */
    #isOutdated(): boolean {
        const now = serverNow();
        return (
            this.list.getSnapshot()?.meetings.some(({ next, room_id }) => {
                const hasEnded = !!next && next.end > this.#loadedAt && next.end <= now;
                const isInvited = this.sdk.getRoom(room_id)?.getMyMembership() === "invite";
                return hasEnded || isInvited;
            }) ?? false
        );
    }

    async #load(): Promise<void> {
        const list = await this.api.list().catch(logged("meetings", null));
        this.hasFailed.set(!list);
        if (!list) return;
        this.#loadedAt = serverNow();
        this.list.set(list);
        for (const { room_id } of list.meetings) this.#watch(this.sdk.getRoom(room_id));
    }

    #watch(room: Room | null): void {
        if (!room || this.#watched.has(room)) return;
        this.#watched.add(room);
        const order = orderOf(this.sdk, room);
        const update = (): void => {
            const rooms = new Map(this.knockedOn.getSnapshot());
            const isKnockedOn = order.getSnapshot().waiting.length > 0;
            if (isKnockedOn === rooms.has(room.roomId)) return;
            if (isKnockedOn) rooms.set(room.roomId, order);
            else rooms.delete(room.roomId);
            this.knockedOn.set(rooms);
        };
        order.subscribe(update);
        update();
    }
}

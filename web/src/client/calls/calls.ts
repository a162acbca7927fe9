/** Calls of all rooms: where one is running, and which one rings. The media part is loaded with the first call. */
import {
    ClientEvent,
    EventTimeline,
    MatrixEventEvent,
    RoomEvent,
    RoomStateEvent,
    SyncState,
    type MatrixClient,
    type MatrixEvent,
    type Room,
} from "matrix-js-sdk";
import { RoomStickyEventsEvent } from "matrix-js-sdk/lib/models/room-sticky-events";
import type { CallNodes } from "../../continuity/callFailover.ts";
import {
    CALL_DECLINE,
    CALL_MEMBER,
    isRinging,
    pastCalls,
    type CallMember,
    type JoinOptions,
    type PastCall,
} from "../../model/calls.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import type { Sites } from "../sites.ts";
import { WritableStore } from "../../model/store.ts";
import type { Person } from "../../model/timeline.ts";
import { Failure } from "../failures.ts";
import { request, withFailure } from "../request.ts";
import { serverNow } from "../serverTime.ts";
import { personOf } from "../timeline/eventToItem.ts";
import { callsAvailable, saveAvailability } from "./availability.ts";
import { callMembers, isCallEvent, ownChangeAt, readInvitations, toCallEvent } from "./callEvents.ts";
import type { ActiveCall } from "./activeCall.ts";
import { logged } from "../../model/failureLog.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";

/** Memberships expire without an event. */
const REFRESH_MS = 60_000;

export interface IncomingCall {
    roomId: string;
    invitationId: string;
    caller: Person;
    video: boolean;
    /** Calls of groups are shown without ringing. */
    rings: boolean;
}

export interface RoomCall extends PastCall {
    roomId: string;
    person: Person;
}

export class Calls {
    /** The devices in the call of each room that has one. */
    readonly running = new WritableStore<ReadonlyMap<string, readonly CallMember[]>>(new Map());
    /** Calls to which this user is invited now, the latest first. */
    readonly incoming = new WritableStore<readonly IncomingCall[]>([]);
    /** The call in which this device takes part. */
    readonly active = new WritableStore<ActiveCall | null>(null);
    /** The invitation that was last declined on this device, by room. */
    readonly #declined = new Map<string, string>();
    readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

    constructor(
        readonly sdk: MatrixClient,
        private readonly nodes: CallNodes,
        private readonly sites: Sites,
        readonly isDirect: (roomId: string) => boolean,
    ) {
        sdk.on(RoomStateEvent.Events, (event) => {
            if (event.getType() === CALL_MEMBER) this.#update(sdk.getRoom(event.getRoomId()));
        });
        sdk.on(RoomEvent.Timeline, (event, room, toStart, removed) => {
            if (room && !toStart && !removed) void this.#onEvent(event, room);
        });
        sdk.on(MatrixEventEvent.Decrypted, (event) => {
            if (isCallEvent(event)) this.#update(sdk.getRoom(event.getRoomId()));
        });
        sdk.on(ClientEvent.Sync, (state, before) => {
            if (state === SyncState.Prepared || before === SyncState.Reconnecting) this.#updateAll();
        });
        setInterval(() => {
            this.#updateAll();
            if (!callsAvailable.getSnapshot()) void this.#checkAvailability();
        }, REFRESH_MS);
        sdk.on(ClientEvent.Room, (room) => this.#watchStickyEvents(room));
        for (const room of sdk.getRooms()) this.#watchStickyEvents(room);
        this.#updateAll();
        void this.#checkAvailability();
    }

    /** The list of transports does not tell: it is also empty if the server only lacks a public address. */
    async #checkAvailability(): Promise<void> {
        const turn = await request<{ uris?: string[] }>(this.sdk, "GET", "/voip/turnServer").catch(
            logged("calls", null),
        );
        if (turn) saveAvailability(turn.uris !== undefined);
    }

    /** Joins the call of a room, or starts one. */
    async join(roomId: string, options: JoinOptions): Promise<void> {
        await this.active.getSnapshot()?.leave();
        await this.#allowCalls(roomId);
        const { ActiveCall } = await loadWithRetry(() => import("./activeCall.ts"));
        const place = { nodes: this.nodes, sites: this.sites, roomId, direct: this.isDirect(roomId) };
        const call = new ActiveCall(this.sdk, place, () => {
            if (this.active.getSnapshot() === call) this.active.set(null);
        });
        this.active.set(call);
        void call.join(options);
    }

    /** In rooms that other clients created, members may not take part in calls until an administrator has allowed it. */
    async #allowCalls(roomId: string): Promise<void> {
        const state = this.sdk.getRoom(roomId)?.getLiveTimeline().getState(EventTimeline.FORWARDS);
        const me = this.sdk.getSafeUserId();
        if (!state || state.maySendStateEvent(CALL_MEMBER, me)) return;
        const levels = state.getStateEvents("m.room.power_levels", "")?.getContent() ?? {};
        if (!state.maySendStateEvent("m.room.power_levels", me)) throw new Failure("forbidden");
        const content = { ...levels, events: { ...(levels.events as object), [CALL_MEMBER]: 0 } };
        await withFailure(() => this.sdk.sendStateEvent(roomId, "m.room.power_levels" as never, content as never));
    }

    /** Stops ringing on all devices of this user, and tells the caller. */
    async decline({ roomId, invitationId }: IncomingCall): Promise<void> {
        this.incoming.set(this.incoming.getSnapshot().filter((call) => call.invitationId !== invitationId));
        this.#declined.set(roomId, invitationId);
        if (!announcesDecline(this.sdk.getRoom(roomId))) return;

        const relation = { rel_type: "m.reference", event_id: invitationId };
        await withFailure(() =>
            this.sdk.sendEvent(roomId, CALL_DECLINE as never, { "m.relates_to": relation } as never),
        );
    }

    /** The people in the call of a room. */
    peopleIn(roomId: string): Person[] {
        const room = this.sdk.getRoom(roomId);
        const ids = new Set(
            this.running
                .getSnapshot()
                .get(roomId)
                ?.map((member) => member.userId),
        );
        return room ? [...ids].map((id) => personOf(room, id)) : [];
    }

    /** The calls that this device knows, latest first. One that still rings is not missed yet. */
    history(): RoomCall[] {
        const me = this.sdk.getSafeUserId();
        const calls = this.sdk.getRooms().flatMap((room) => {
            const events = room.getLiveTimeline().getEvents().filter(isCallEvent).map(toCallEvent);
            return pastCalls(events, me).map((call) => ({
                ...call,
                roomId: room.roomId,
                person: personOf(room, call.caller),
            }));
        });
        const ringing = new Set(this.incoming.getSnapshot().map((call) => call.invitationId));
        return calls.filter((call) => !ringing.has(call.eventId)).sort((a, b) => b.at - a.at);
    }

    async #onEvent(event: MatrixEvent, room: Room): Promise<void> {
        if (event.isEncrypted()) await this.sdk.decryptEventIfNeeded(event).catch(logged("calls"));
        if (isCallEvent(event)) this.#update(room);
    }

    /** The SDK reports sticky events only on their room. */
    #watchStickyEvents(room: Room): void {
        room.on(RoomStickyEventsEvent.Update, () => this.#update(room));
        if (callMembers(room).length > 0) this.#update(room);
    }

    #updateAll(): void {
        for (const room of this.sdk.getRooms()) {
            if (callMembers(room).length > 0 || this.running.getSnapshot().has(room.roomId)) this.#update(room);
        }
    }

    #update(room: Room | null): void {
        if (room?.getMyMembership() !== "join") return;
        const members = callMembers(room);
        const running = new Map(this.running.getSnapshot());
        if (members.length > 0) running.set(room.roomId, members);
        else running.delete(room.roomId);
        this.running.set(running);
        void this.#updateIncoming(room, members);
    }

    async #updateIncoming(room: Room, members: readonly CallMember[]): Promise<void> {
        const me = this.sdk.getSafeUserId();
        const { latest, declined } = await readInvitations(this.sdk, room);
        const context = { now: serverNow(), me, members, ownChangeAt: ownChangeAt(room, me), declined };
        const others = this.incoming.getSnapshot().filter((call) => call.roomId !== room.roomId);
        clearTimeout(this.#timers.get(room.roomId));
        const isDeclined = latest?.eventId === this.#declined.get(room.roomId);
        if (!latest || isDeclined || this.sdk.isUserIgnored(latest.caller) || !isRinging(latest, context)) {
            if (others.length !== this.incoming.getSnapshot().length) this.incoming.set(others);
            return;
        }
        const again = (): void => this.#update(this.sdk.getRoom(room.roomId));
        this.#timers.set(room.roomId, setTimeout(again, latest.ringsUntil - context.now + 50));
        const { eventId: invitationId, caller, video } = latest;
        const rings = latest.rings ?? this.isDirect(room.roomId);
        if (this.incoming.getSnapshot().some((call) => call.invitationId === invitationId)) return;
        this.incoming.set([
            { roomId: room.roomId, invitationId, caller: personOf(room, caller), video, rings },
            ...others,
        ]);
        // If the user declines, the event can be sent at once, and the other devices stop ringing earlier.
        if (rings && announcesDecline(room)) this.sdk.getCrypto()?.prepareToEncrypt(room);
    }
}

/** In a large room, each person who declines would first send a key to everybody. */
function announcesDecline(room: Room | null): boolean {
    return room?.maySendMessage() === true && !isLargeRoom(room);
}

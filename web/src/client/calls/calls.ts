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
import { CALL_MEMBER, type CallMember, type JoinOptions } from "../../model/calls.ts";
import { loadWithRetry } from "../../model/loadWithRetry.ts";
import type { Sites } from "../sites.ts";
import { WritableStore } from "../../model/store.ts";
import type { Person } from "../../model/timeline.ts";
import { Failure } from "../failures.ts";
import { apiPath, request, withFailure } from "../request.ts";
import { personOf } from "../events/eventToItem.ts";
import { callsAvailable, saveAvailability } from "./availability.ts";
import { callMembers, isCallEvent } from "./callEvents.ts";
import type { ActiveCall } from "./activeCall.ts";
import { logged } from "../../model/failureLog.ts";
import { classes } from "../compliance/status.ts";
import { CallLines } from "./callLines.ts";
import { CallList } from "./callList.ts";
import { createCallRoom, originOf } from "./callMove.ts";
import { callsForbiddenBy } from "./callPolicy.ts";
import { onDeclined, requestRing, Ringing, type IncomingCall } from "./ringing.ts";
import { isSyncedWithin, untilJoined, untilSynced } from "./untilSynced.ts";

/** Memberships expire without an event. */
const REFRESH_MS = 60_000;
/** A partner whose app has not followed a moved call in this time is rung. */
const FOLLOW_MS = 10_000;

export type { IncomingCall };

/** What calls need of the user's chats. */
export interface Chats {
    /** The other person of a direct chat, or null. */
    partnerIn(roomId: string): string | null;
    acceptInvitation(roomId: string): Promise<void>;
    /** The partner is adding somebody. The promise resolves when this device has followed to the new room. */
    onCallMoves(partner: Person, following: Promise<void>): void;
}

export class Calls {
    /** The devices in the call of each room that has one. */
    readonly running = new WritableStore<ReadonlyMap<string, readonly CallMember[]>>(new Map());
    /** Calls to which this user is invited now, the latest first. */
    readonly incoming: Ringing;
    readonly list: CallList;
    readonly lines = new CallLines<ActiveCall>();
    /** The call in which this device takes part. */
    readonly active = this.lines.active;

    constructor(
        readonly sdk: MatrixClient,
        private readonly nodes: CallNodes,
        private readonly sites: Sites,
        private readonly chats: Chats,
    ) {
        this.list = new CallList(sdk);
        this.incoming = new Ringing(sdk, this.list, (roomId) => this.isDirect(roomId));
        onDeclined(sdk, (roomId) => this.#directCallIn(roomId)?.report({ type: "declined" }));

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
        sdk.on(ClientEvent.Room, (room) => {
            this.#watchStickyEvents(room);
            this.#followMove(room);
        });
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

    isDirect(roomId: string): boolean {
        return this.chats.partnerIn(roomId) !== null;
    }

    /** Joins the call of a room, or starts one. An open invitation to the room is accepted. */
    async join(roomId: string, options: JoinOptions): Promise<void> {
        // An accepted chat is marked as direct only a moment later.
        const direct = this.isDirect(roomId);
        const mayBeForbidden = classes.getSnapshot().length > 0;
        if (mayBeForbidden && (await callsForbiddenBy(this.sdk, roomId))) throw new Failure("calls-forbidden");

        await this.#enter(roomId);
        await this.#allowCalls(roomId);
        await this.#inviteBack(roomId);
        await this.#open(roomId, direct, options);
    }

    /** Rings people of a room, or everybody, once this device is in its call. Returns false if it has hung up before. */
    async ring(roomId: string, users: readonly string[] = []): Promise<boolean> {
        const isThisDevice = ({ userId, deviceId }: CallMember): boolean =>
            userId === this.sdk.getUserId() && deviceId === this.sdk.getDeviceId();
        await untilSynced(this.sdk, () => !this.#callIn(roomId) || this.#membersOf(roomId).some(isThisDevice));
        if (!this.#callIn(roomId)) return false;

        await requestRing(this.sdk, roomId, users);
        return true;
    }

    /** Whether a call is a direct one, or began as one. */
    mayAddPerson(call: ActiveCall): boolean {
        return call.direct || originOf(this.sdk.getRoom(call.roomId)) !== null;
    }

    /** Rings one more person, as `ring` does. A direct call first moves to a new room with this name. */
    async addPerson(call: ActiveCall, userId: string, roomName: string): Promise<boolean> {
        const partner = this.chats.partnerIn(call.roomId);
        if (!partner) {
            if (this.#membership(call.roomId, userId) !== "join") await this.#invite(call.roomId, userId);
            return this.ring(call.roomId, [userId]);
        }

        const roomId = await createCallRoom(this.sdk, call.roomId, roomName, userId);
        const hasFollowed = (): boolean => this.#membership(roomId, partner) === "join";
        await this.#move(call, roomId, async () => {
            await untilJoined(this.sdk, roomId);
            await this.#invite(roomId, partner);
            await isSyncedWithin(this.sdk, FOLLOW_MS, hasFollowed);
        });
        return this.ring(roomId, hasFollowed() ? [userId] : [userId, partner]);
    }

    /** Follows an invitation from the partner of a running call, but never to a room without encryption. */
    #followMove(room: Room): void {
        const origin = room.getMyMembership() === "invite" ? originOf(room) : null;
        const call = origin && this.#directCallIn(origin.chatId);
        const partner = call && this.peopleIn(call.roomId).find(({ id }) => id === origin.movedBy);
        if (!call || !partner || room.getMember(room.myUserId)?.events.member?.getSender() !== partner.id) return;

        const following = this.#move(call, room.roomId, async () => {
            await this.#enter(room.roomId);
            if (!room.hasEncryptionStateEvent()) throw new Failure("forbidden");
        });
        this.chats.onCallMoves(partner, following);
    }

    /** Continues a call in another room after `prepare`, with microphone and camera as they are. */
    async #move(call: ActiveCall, roomId: string, prepare: () => Promise<void>): Promise<void> {
        let media = call.media.getSnapshot();
        const stop = call.media.subscribe(() => {
            if (call.getSnapshot().status !== "ended") media = call.media.getSnapshot();
        });
        await prepare().finally(stop);

        // The call is "over" if the partner has moved first. Any other end, such as hanging up, is final.
        const { status, ended } = call.getSnapshot();
        if (status === "ended" && ended !== "over") return;

        const microphone = !media.muted;
        await this.#open(roomId, false, { microphone, camera: media.camera !== null, announce: "none" }, call);
    }

    async #open(roomId: string, direct: boolean, options: JoinOptions, replaces?: ActiveCall): Promise<void> {
        const { ActiveCall } = await loadWithRetry(() => import("./activeCall.ts"));
        const place = { nodes: this.nodes, sites: this.sites, roomId, direct };
        const call = this.lines.open(roomId, (onClosed) => new ActiveCall(this.sdk, place, onClosed), replaces);
        void call?.join(options);
    }

    async #enter(roomId: string): Promise<void> {
        if (this.sdk.getRoom(roomId)?.getMyMembership() === "invite") await this.chats.acceptInvitation(roomId);
        await untilJoined(this.sdk, roomId);
    }

    /** Somebody who has left a direct chat can only be rung with a new invitation. */
    async #inviteBack(roomId: string): Promise<void> {
        const partner = this.chats.partnerIn(roomId);
        if (!partner) return;

        if (!this.#membership(roomId, partner))
            await withFailure(async () => this.sdk.getRoom(roomId)?.loadMembersIfNeeded());
        if ((this.#membership(roomId, partner) ?? "leave") !== "leave") return;

        const invitation = { membership: "invite", is_direct: true };
        await withFailure(() =>
            this.sdk.sendStateEvent(roomId, "m.room.member" as never, invitation as never, partner),
        );
        await untilSynced(this.sdk, () => this.#membership(roomId, partner) !== "leave");
    }

    #invite(roomId: string, userId: string): Promise<unknown> {
        return request(this.sdk, "POST", apiPath`/rooms/${roomId}/invite`, { user_id: userId });
    }

    #membership(roomId: string, userId: string): string | undefined {
        return this.sdk.getRoom(roomId)?.getMember(userId)?.membership;
    }

    #membersOf(roomId: string): readonly CallMember[] {
        return this.running.getSnapshot().get(roomId) ?? [];
    }

    /** This device's call in a room, whether it is active or on hold. */
    #callIn(roomId: string): ActiveCall | null {
        const calls = [this.active.getSnapshot(), this.lines.held.getSnapshot()];
        return calls.find((call) => call?.roomId === roomId && call.getSnapshot().status !== "ended") ?? null;
    }

    #directCallIn(roomId: string): ActiveCall | null {
        const call = this.#callIn(roomId);
        return call?.direct ? call : null;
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
    decline(call: IncomingCall): Promise<void> {
        return this.incoming.decline(call);
    }

    /** The people in the call of a room. */
    peopleIn(roomId: string): Person[] {
        const room = this.sdk.getRoom(roomId);
        const ids = new Set(this.#membersOf(roomId).map((member) => member.userId));
        return room ? [...ids].map((id) => personOf(room, id)) : [];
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
        void this.incoming.update(room);
    }
}

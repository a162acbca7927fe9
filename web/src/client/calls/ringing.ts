/**
 * The calls to which this user is invited.
 *
 * The server's list decides what rings, also in chats that the user has not accepted. Invitations in a room's timeline add
 * the calls of groups, which are only shown, and calls of other apps that the server cannot read.
 */
import { ClientEvent, type MatrixClient, type Room } from "matrix-js-sdk";
import { RING_MS, RUNG_PEOPLE_MAX, type ListedCall } from "../../model/callList.ts";
import { CALL_DECLINE, isRinging, type CallInvitation } from "../../model/calls.ts";
import { logged } from "../../model/failureLog.ts";
import { Store } from "../../model/store.ts";
import type { Person } from "../../model/timeline.ts";
import { apiPath, request, withFailure } from "../request.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { serverNow } from "../serverTime.ts";
import { personOf } from "../events/eventToItem.ts";
import { callMembers, ownChangeAt, readInvitations } from "./callEvents.ts";
import type { CallList } from "./callList.ts";

const API = "/_alphorn/v1/ringing";
/** A to-device message for the caller, because somebody who is only invited cannot write in the room. */
const DECLINED = "io.alphorn.call.declined";
/** An event can be this much older than the entry that the server lists for it. */
const LISTING_DELAY_MS = 1_000;

export interface IncomingCall {
    roomId: string;
    /** Identifies the call while it rings. */
    invitationId: string;
    caller: Person;
    video: boolean;
    /** Calls of groups are shown without ringing, unless somebody rings the group. */
    rings: boolean;
    /** The name of the room, unless it is a direct chat. */
    group: string | null;
}

/** The latest call is first. */
export class Ringing extends Store<readonly IncomingCall[]> {
    /** The start of the call that was last declined on this device, by room. */
    readonly #declinedAt = new Map<string, number>();
    readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

    constructor(
        private readonly sdk: MatrixClient,
        private readonly list: CallList,
        private readonly isDirect: (roomId: string) => boolean,
    ) {
        super([]);
        list.subscribe(() => this.#updateListed());
        // The room of a first call can arrive later than the list.
        sdk.on(ClientEvent.Sync, () => this.#updateListed());
        this.#updateListed();
    }

    /** Stops ringing on all devices of this user, and tells the caller. */
    async decline({ roomId, caller, rings, group }: IncomingCall): Promise<void> {
        this.#show(roomId, null);
        const room = this.sdk.getRoom(roomId);
        const invitation = room && (await readInvitations(this.sdk, room)).latest;
        this.#declinedAt.set(roomId, Math.max(invitation?.at ?? 0, this.list.latestIn(roomId)?.at ?? 0));
        this.#show(roomId, null);

        const message = new Map([[caller.id, new Map([["*", { room_id: roomId }]])]]);
        const event = { "m.relates_to": { rel_type: "m.reference", event_id: invitation?.eventId } };
        await withFailure(() =>
            Promise.all([
                rings && this.#stopOtherDevices(roomId),
                group === null && this.sdk.sendToDevice(DECLINED, message),
                invitation &&
                    announcesDecline(room) &&
                    this.sdk.sendEvent(roomId, CALL_DECLINE as never, event as never),
            ]),
        );
    }

    async update(room: Room): Promise<void> {
        const { roomId, myUserId: me } = room;
        const { latest, declined } = await readInvitations(this.sdk, room);
        const listed = this.list.latestIn(roomId);
        const declinedAt = this.#declinedAt.get(roomId) ?? 0;

        clearTimeout(this.#timers.get(roomId));
        if (!["join", "invite"].includes(room.getMyMembership())) return this.#show(roomId, null);

        if (listed?.outcome === "ringing" && listed.at > declinedAt) {
            // The server cannot read encrypted memberships, with which another app may have answered.
            const hasJoined = ownChangeAt(room, me) > listed.at || callMembers(room).some((one) => one.userId === me);
            if (hasJoined) return this.#show(roomId, null);

            const isDeclined = latest && declined.has(latest.eventId) && latest.at > listed.at - LISTING_DELAY_MS;
            if (!isDeclined) return this.#show(roomId, fromList(room, listed));

            // Other apps decline only with an event, which the server cannot read.
            this.#declinedAt.set(roomId, listed.at);
            this.#stopOtherDevices(roomId).catch(logged("ringing"));
        }

        const context = {
            now: serverNow(),
            me,
            members: callMembers(room),
            ownChangeAt: ownChangeAt(room, me),
            declined,
        };
        const isOpen = latest && latest.at > declinedAt && isRinging(latest, context);
        if (!isOpen || isListed(latest, listed) || this.sdk.isUserIgnored(latest.caller))
            return this.#show(roomId, null);

        this.#timers.set(
            roomId,
            setTimeout(() => void this.update(room), latest.ringsUntil - context.now),
        );
        this.#show(roomId, fromTimeline(room, latest, this.isDirect(roomId)));
    }

    #updateListed(): void {
        const ringing = this.list.getSnapshot().calls.filter((call) => call.outcome === "ringing");
        for (const roomId of new Set([...ringing, ...this.getSnapshot()].map((call) => call.roomId))) {
            const room = this.sdk.getRoom(roomId);
            if (room) void this.update(room);
            else this.#show(roomId, null);
        }
    }

    /** A call that is shown stays the same object, whichever source reports it, so that its tone does not start again. */
    #show(roomId: string, call: IncomingCall | null): void {
        const shown = this.getSnapshot().find((one) => one.roomId === roomId);
        if (shown?.caller.id === call?.caller.id && shown?.rings === call?.rings) return;

        const others = this.getSnapshot().filter((one) => one !== shown);
        this.set(call ? [call, ...others] : others);
    }

    #stopOtherDevices(roomId: string): Promise<unknown> {
        return request(this.sdk, "POST", apiPath`/rooms/${roomId}/decline`, {}, undefined, API);
    }
}

/** Rings people of a room who are not in its call: the named ones, or all. */
export async function requestRing(sdk: MatrixClient, roomId: string, users: readonly string[]): Promise<void> {
    await request(sdk, "POST", apiPath`/rooms/${roomId}/ring`, { users }, undefined, API);
}

/** Reports the rooms in which somebody declines a direct call. */
export function onDeclined(sdk: MatrixClient, listener: (roomId: string) => void): void {
    sdk.on(ClientEvent.ReceivedToDeviceMessage, ({ message: { type, sender, content } }) => {
        const room = type === DECLINED && typeof content.room_id === "string" ? sdk.getRoom(content.room_id) : null;
        if (room && ["join", "invite"].includes(room.getMember(sender)?.membership ?? "")) listener(room.roomId);
    });
}

function isListed(invitation: CallInvitation, listed: ListedCall | undefined): boolean {
    return listed?.caller === invitation.caller && invitation.at < listed.at + RING_MS;
}

function fromList(room: Room, { roomId, at, caller, video, group }: ListedCall): IncomingCall {
    const invitationId = `${roomId} ${at}`;
    return {
        roomId,
        invitationId,
        caller: personOf(room, caller),
        video,
        rings: true,
        group: group ? room.name : null,
    };
}

function fromTimeline(room: Room, { eventId, caller, video, rings }: CallInvitation, direct: boolean): IncomingCall {
    // The server decides whom an unencrypted event rings in a group.
    const isUnencrypted = room.findEventById(eventId)?.isEncrypted() === false;
    const mayRingGroup = !isUnencrypted && room.getInvitedAndJoinedMemberCount() <= RUNG_PEOPLE_MAX;

    return {
        roomId: room.roomId,
        invitationId: eventId,
        caller: personOf(room, caller),
        video,
        rings: direct ? rings !== false : rings === true && mayRingGroup,
        group: direct ? null : room.name,
    };
}

/** In a large room, each person who declines would first send a key to everybody. */
function announcesDecline(room: Room | null): boolean {
    return room?.maySendMessage() === true && !isLargeRoom(room);
}

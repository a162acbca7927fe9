/** The other person of a direct call: how they reply to the ringing, and whether they are still there. */
import {
    ClientEvent,
    RoomStateEvent,
    type MatrixClient,
    type MatrixEvent,
    type ReceivedToDeviceMessage,
    type Room,
} from "matrix-js-sdk";
import { declinedInvitation, type CallMember } from "../../model/calls.ts";
import type { CallStateEvent, PeerPresence } from "../../model/callState.ts";
import { callMembers, toCallEvent } from "./callEvents.ts";
import { hasTimedOut } from "./leaving.ts";
import type { CallParticipant } from "./participants.ts";

/** A message to devices, because somebody who is only invited cannot write in the room. */
const BUSY = "io.alphorn.call.busy";

/** Tells a caller that the user is in another call. */
export async function sendBusy(sdk: MatrixClient, roomId: string, caller: string): Promise<void> {
    await sdk.sendToDevice(BUSY, new Map([[caller, new Map([["*", { room_id: roomId }]])]]));
}

export class Peer {
    /** The event with which this device has invited the peer. */
    invitationId: string | null = null;
    /** The devices with which the peer last took part. */
    #devices: CallMember[];

    constructor(
        private readonly sdk: MatrixClient,
        private readonly room: Room,
        private readonly report: (event: CallStateEvent) => void,
    ) {
        this.#devices = this.#members();
        sdk.on(ClientEvent.ReceivedToDeviceMessage, this.#onMessage);
        sdk.on(RoomStateEvent.Events, this.#onState);
    }

    isInCall(): boolean {
        return this.#members().length > 0;
    }

    presence(participants: readonly CallParticipant[]): PeerPresence {
        const members = this.#members();
        if (members.length === 0)
            return this.#devices.some((one) => hasTimedOut(this.room, one)) ? "timedOut" : "absent";
        this.#devices = members;

        const connected = participants.filter(
            ({ person, line }) => person.id !== this.room.myUserId && line !== "lost",
        );
        if (connected.length === 0) return "unreachable";

        return connected.every((one) => one.holding) ? "holding" : "present";
    }

    /** Handles a decrypted event of the room. */
    receive(event: MatrixEvent): void {
        if (!this.invitationId || event.getSender() === this.room.myUserId) return;

        if (declinedInvitation(toCallEvent(event)) === this.invitationId) this.report({ type: "declined" });
    }

    stop(): void {
        this.sdk.off(ClientEvent.ReceivedToDeviceMessage, this.#onMessage);
        this.sdk.off(RoomStateEvent.Events, this.#onState);
    }

    #members(): CallMember[] {
        return callMembers(this.room).filter(({ userId }) => userId !== this.room.myUserId);
    }

    readonly #onMessage = ({ message: { type, sender, content } }: ReceivedToDeviceMessage): void => {
        if (type !== BUSY || content.room_id !== this.room.roomId) return;

        const membership = this.room.getMember(sender)?.membership;
        if (membership === "join" || membership === "invite") this.report({ type: "busy" });
    };

    /** Rejecting the chat declines its call. */
    readonly #onState = (event: MatrixEvent): void => {
        if (event.getRoomId() !== this.room.roomId || event.getType() !== "m.room.member") return;

        const isRejection = event.getContent().membership === "leave" && event.getPrevContent().membership === "invite";
        if (isRejection) this.report({ type: "declined" });
    };
}

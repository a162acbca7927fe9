/** Raised hands and reactions. As in Element Call, they are room events that refer to the sender's call membership. */
import type { IEvent, MatrixClient, MatrixEvent } from "matrix-js-sdk";
import { MatrixRTCSessionEvent, type MatrixRTCSession } from "matrix-js-sdk/lib/matrixrtc/MatrixRTCSession";
import { CALL_REACTIONS } from "../../model/calls.ts";
import { apiPath, request, withFailure } from "../request.ts";
import { maySend } from "../messages/sendRights.ts";

const HAND = "🖐️";
const REACTION = "io.element.call.reaction";
const REACTION_SHOWN_MS = 4_000;
const HANDS_MAX = 200;
const EMOJI = /^\p{Extended_Pictographic}\uFE0F?/u;

export interface Gesture {
    hand: boolean;
    reaction: string | null;
}

export class Gestures {
    /** By the event id of each membership: the event that raised its hand, and its current reaction. */
    readonly #hands = new Map<string, string>();
    readonly #reactions = new Map<string, { emoji: string; timer: ReturnType<typeof setTimeout> }>();
    #recentHands: Partial<IEvent>[] = [];
    #isLoaded = false;

    constructor(
        private readonly sdk: MatrixClient,
        private readonly roomId: string,
        private readonly session: MatrixRTCSession,
        private readonly onChange: () => void,
    ) {}

    /** Returns what a participant shows. Null stands for this device. */
    of(identity: string | null): Gesture {
        return this.ofMembership(this.#membershipOf(identity));
    }

    ofMembership(membership = ""): Gesture {
        return { hand: this.#hands.has(membership), reaction: this.#reactions.get(membership)?.emoji ?? null };
    }

    async toggleHand(): Promise<void> {
        const membership = await this.#ownMembership();
        const [raised, txnId] = [this.#hands.get(membership), this.sdk.makeTxnId()];
        const content = { "m.relates_to": { rel_type: "m.annotation", event_id: membership, key: HAND } };
        if (raised) await request(this.sdk, "PUT", apiPath`/rooms/${this.roomId}/redact/${raised}/${txnId}`, {});
        else await request(this.sdk, "PUT", apiPath`/rooms/${this.roomId}/send/m.reaction/${txnId}`, content);
    }

    get mayReact(): boolean {
        return maySend(this.sdk.getRoom(this.roomId), REACTION);
    }

    async react(name: keyof typeof CALL_REACTIONS): Promise<void> {
        const relation = { rel_type: "m.reference", event_id: await this.#ownMembership() };
        const content = { "m.relates_to": relation, emoji: CALL_REACTIONS[name], name };
        await withFailure(() => this.sdk.sendEvent(this.roomId, REACTION as never, content as never));
    }

    /** Handles a new event of the room, after its decryption. */
    receive(event: MatrixEvent): void {
        if (event.isRedaction()) {
            const lowered = event.event.redacts ?? event.getContent().redacts;
            this.#recentHands = this.#recentHands.filter(({ event_id }) => event_id !== lowered);
            for (const [membership, raised] of this.#hands) if (raised === lowered) this.#hands.delete(membership);
        }
        const membership = this.#targetOf(event.event);
        if (membership && event.getType() === REACTION) this.#showReaction(membership, event.getContent().emoji);
        this.#addHand(event.event);
        this.onChange();
    }

    /** Loads the hands that were raised before this device joined, and notes those that came before their membership. */
    loadHands(): void {
        for (const event of this.#recentHands) this.#noteHand(event);
        if (this.#isLoaded) return;
        this.#isLoaded = true;
        const query = { dir: "b", limit: HANDS_MAX, filter: JSON.stringify({ types: ["m.reaction"] }) };
        request<{ chunk: IEvent[] }>(this.sdk, "GET", apiPath`/rooms/${this.roomId}/messages`, undefined, query).then(
            ({ chunk }) => {
                for (const event of chunk.reverse()) this.#addHand(event);
            },
            () => {
                this.#isLoaded = false;
            },
        );
    }

    #addHand(event: Partial<IEvent>): void {
        const isHand = event.type === "m.reaction" && event.content?.["m.relates_to"]?.key === HAND;
        if (isHand) this.#recentHands = [...this.#recentHands.slice(1 - HANDS_MAX), event];
        if (isHand) this.#noteHand(event);
    }

    #noteHand(event: Partial<IEvent>): void {
        const membership = this.#targetOf(event);
        if (membership && event.event_id) this.#hands.set(membership, event.event_id);
        this.onChange();
    }

    #showReaction(membership: string, text: unknown): void {
        const emoji = typeof text === "string" ? EMOJI.exec(text)?.[0] : undefined;
        if (!emoji) return;
        clearTimeout(this.#reactions.get(membership)?.timer);
        const timer = setTimeout(() => this.#reactions.delete(membership) && this.onChange(), REACTION_SHOWN_MS);
        this.#reactions.set(membership, { emoji, timer });
    }

    /** Returns the membership to which an event refers, if it is the sender's own. */
    #targetOf({ content, sender }: Partial<IEvent>): string | undefined {
        const target = content?.["m.relates_to"]?.event_id;
        return this.session.memberships.find((one) => one.eventId === target && one.userId === sender)?.eventId;
    }

    #membershipOf(identity: string | null): string | undefined {
        const wanted = identity ?? `${this.sdk.getSafeUserId()}:${this.sdk.getDeviceId()}`;
        return this.session.memberships.find((one) => one.rtcBackendIdentity === wanted)?.eventId;
    }

    /** The media connection can be ready before the membership has returned from the server. */
    async #ownMembership(): Promise<string> {
        for (;;) {
            const membership = this.#membershipOf(null);
            if (membership) return membership;
            await new Promise((resolve) => this.session.once(MatrixRTCSessionEvent.MembershipsChanged, resolve));
        }
    }
}

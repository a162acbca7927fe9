/** An event that the client holds, with what the model of unread messages has to know of it. */
import type { MatrixEvent, Room } from "matrix-js-sdk";
import { CALL_NOTIFICATION } from "../../model/callDuration.ts";
import { MAIN, type Entry } from "../../model/history/unread.ts";
import { HISTORY_SHARED } from "../../model/keyRepair.ts";
import { isAlertService } from "../../model/names.ts";
import { isLargeRoom } from "../sdk/largeRooms.ts";
import { eventToItem, lateArrivalOf } from "../events/eventToItem.ts";
import { hasExpired, isDeleted } from "../events/presentForm.ts";
import { seenEditsOf } from "./seenEdits.ts";

/** Each member of a crowd can cause these. In a large room, the search for unread messages skips them. */
export const CROWD_TYPES = ["m.reaction", "m.room.member", HISTORY_SHARED];

const WITHOUT_ROW: readonly unknown[] = ["m.replace", "m.annotation", "m.reference"];
const MEMBERSHIPS: readonly unknown[] = ["join", "invite"];

type Facts = Pick<Entry, "kind" | "mention"> & { isEditOfOther?: boolean };

const NOTHING: Facts = { kind: "other", mention: null };

export class HeldEvent implements Entry {
    readonly id: string;
    /** The event that it relates to, and how. A deletion removes this from the event itself. */
    readonly relation: { type: string; target: string } | null;
    /** Increases with each change of the event. */
    version = 0;
    /** It has been on the screen of this page, although no mark may cover it. For an edit: its message has, since then. */
    isSeen: boolean;
    #facts: Facts | null = null;

    constructor(
        public event: MatrixEvent,
        private readonly room: Room,
        private readonly find: (id: string) => HeldEvent | undefined,
    ) {
        const { rel_type: type, event_id: target } = event.getRelation() ?? {};

        this.id = event.getId()!;
        this.relation = typeof type === "string" && typeof target === "string" ? { type, target } : null;
        this.isSeen = type === "m.replace" && seenEditsOf(room.client).has(this.id);
    }

    get at(): number {
        return this.event.getTs();
    }

    /** When it reached this server. */
    get arrivedAt(): number {
        return lateArrivalOf(this.event) ?? this.at;
    }

    get isOwn(): boolean {
        return this.event.getSender() === this.room.myUserId;
    }

    /** The first message of the thread in which it is a reply. */
    get root(): string | null {
        return this.relation?.type === "m.thread" ? this.relation.target : null;
    }

    /** Reactions and edits belong where their message is. */
    get scope(): string {
        return this.root ?? (this.isAttachment ? this.#parent?.root : null) ?? MAIN;
    }

    get kind(): Entry["kind"] {
        return this.#describe().kind;
    }

    get mention(): string | null {
        if (this.relation?.type !== "m.replace") return this.#describe().mention;

        const target = this.#parent;
        const isValid = !target || (target.event.getSender() === this.event.getSender() && target.mention !== null);

        return isValid && !this.isSeen ? this.#describe().mention : null;
    }

    /** Its message may not be loaded yet. In doubt, it is news. */
    get corrects(): string | null {
        if (this.relation?.type !== "m.replace" || this.isSeen || !this.#describe().isEditOfOther) return null;

        const target = this.find(this.relation.target);
        const isValid = !target || (target.event.getSender() === this.event.getSender() && target.kind !== "other");

        return isValid ? this.relation.target : null;
    }

    get precedesMembership(): boolean {
        const { event } = this;
        if (event.getType() === "m.room.member" && event.getStateKey() === this.room.myUserId) {
            const before = event.getPrevContent().membership;

            return before ? !MEMBERSHIPS.includes(before) : event.getUnsigned().replaces_state === undefined;
        }

        const membership = event.getMembershipAtEvent();

        return membership !== undefined && !MEMBERSHIPS.includes(membership);
    }

    /** No attempt to decrypt it has ended yet. */
    get isUndecrypted(): boolean {
        const { event } = this;

        return (
            !event.isState() &&
            !event.isDecryptionFailure() &&
            (event.shouldAttemptDecryption() || event.isBeingDecrypted())
        );
    }

    /** An edit, a reaction or a vote, which is shown as a part of another message. */
    get isAttachment(): boolean {
        return WITHOUT_ROW.includes(this.relation?.type);
    }

    /** It may have a row once it is decrypted. */
    get hidesRow(): boolean {
        return this.isUndecrypted && !this.isAttachment;
    }

    get isOmittedFromNews(): boolean {
        return CROWD_TYPES.includes(this.event.getWireType()) && isLargeRoom(this.room);
    }

    get canCarryMark(): boolean {
        if (this.isOmittedFromNews) return false;
        if (!this.relation) return true;

        // The server must arrive at the same scope, and cannot follow the relation of a deleted event.
        if (this.event.isRedacted()) return false;

        if (!this.isAttachment) return this.root !== null || !this.#parent?.root;

        return this.#parent !== undefined && !this.#parent.event.isRedacted();
    }

    /** Call this when the event was decrypted, edited or deleted, or when the person's settings have changed. */
    describeAgain(): void {
        this.#facts = null;
        this.version += 1;
    }

    get #parent(): HeldEvent | undefined {
        const parent = this.relation && !this.root ? this.find(this.relation.target) : undefined;

        return parent?.relation && !parent.root ? undefined : parent;
    }

    #describe(): Facts {
        this.#facts ??= this.#readFacts();

        return this.#facts;
    }

    #readFacts(): Facts {
        const { event, room } = this;
        const sender = event.getSender() ?? "";
        if (event.isState() || isDeleted(event) || hasExpired(room, event)) return NOTHING;
        if (room.client.isUserIgnored(sender)) return NOTHING;

        if (this.relation?.type === "m.replace" && !this.isOwn)
            return { kind: "other", mention: this.#namesMe ? this.relation.target : null, isEditOfOther: true };
        if (this.isAttachment) return NOTHING;

        const item = eventToItem(room.client, room, event);
        if (!item) return NOTHING;
        if (this.isOwn) return { kind: "own", mention: null };

        const isCall = event.getType() === CALL_NOTIFICATION;
        if (item.kind !== "message")
            return isCall || event.getType() === "m.room.message" ? { kind: "message", mention: null } : NOTHING;

        const { content } = item;
        if (content.type === "deleted") return NOTHING;
        if (content.type === "locked") return { kind: this.isUndecrypted ? "undecrypted" : "message", mention: null };
        // They only confirm what the person has done. The notices of all other bots are news.
        if (isAlertService(sender) && event.getContent().msgtype === "m.notice") return NOTHING;

        const isHighlighted = room.client.getPushActionsForEvent(event, true)?.tweaks?.highlight === true;

        return { kind: "message", mention: item.mentions.includes(room.myUserId) || isHighlighted ? this.id : null };
    }

    get #namesMe(): boolean {
        const named: unknown = this.event.getContent()["m.mentions"]?.user_ids;

        return Array.isArray(named) && named.includes(this.room.myUserId);
    }
}

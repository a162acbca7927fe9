/** The events of a room that the client holds, each once and in its latest form, wherever it came from. */
import { MatrixEvent, MatrixEventEvent, type IEvent, type Room } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";
import type { MessageChange } from "../../model/messageChange.ts";
import { isIncomplete } from "../../model/remains.ts";
import { awaitsServer, isDeleted } from "../events/presentForm.ts";
import { ReactionIndex } from "../events/reactionIndex.ts";
import { HeldEvent } from "./heldEvent.ts";

interface Listeners {
    /** An event was decrypted or edited. */
    onChange(): void;
    /** The edit that a message showed was deleted, and only the server knows the one before it. */
    onEditLost(id: string): void;
    report(change: MessageChange): void;
}

export class HeldEvents {
    reactions = new ReactionIndex();
    readonly #byId = new Map<string, HeldEvent>();
    /** Edits, replies in threads and deletions, by the event that they refer to. */
    readonly #children = new Map<string, Set<HeldEvent>>();
    /** The deleted edits that still stand for their message, until the server says what that is without them. */
    readonly #lostEdits = new WeakSet<HeldEvent>();
    readonly #shownEdits = new WeakMap<HeldEvent, HeldEvent>();

    constructor(
        private readonly room: Room,
        private readonly listeners: Listeners,
    ) {}

    get all(): HeldEvent[] {
        return [...this.#byId.values()];
    }

    get size(): number {
        return this.#byId.size;
    }

    readonly find = (id: string): HeldEvent | undefined => this.#byId.get(id);

    /** Takes events as the server sent them. `isLive`: the SDK has just seen the same ones. */
    adopt(raws: readonly Partial<IEvent>[], isLive = false): HeldEvent[] {
        const adopted = new Set<HeldEvent>();
        for (const raw of raws) {
            try {
                if (typeof raw?.event_id === "string") adopted.add(this.#adopt(raw, this.#liveEvent(raw, isLive)));
            } catch (error) {
                // One malformed event must not hide the others.
                logFailure("heldEvents", error);
            }
        }

        return [...adopted];
    }

    /** Takes an event that the server has just sent by itself, with its latest edit. */
    adoptCurrent(raw: Partial<IEvent>): HeldEvent | undefined {
        const known = this.find(raw?.event_id ?? "");
        for (const edit of known ? this.editsOf(known.id) : []) this.#lostEdits.delete(edit);

        return this.adopt([raw])[0];
    }

    /** An event in its latest form, for somebody who reads many once. It is only held if something that is held concerns it. */
    glance(raw: Partial<IEvent>): MatrixEvent {
        const event = this.#ownEvent(raw);
        const passing = new HeldEvent(event, this.room, this.find);
        if (this.#concerns(passing)) return this.adopt([raw])[0]?.event ?? event;

        const edit = bundledEditOf(raw);
        if (edit && passing.relation?.type !== "m.replace") event.makeReplaced(this.#ownEvent(edit));
        this.#report(passing);

        return event;
    }

    /** Call this for an event of `glance` after waiting for something. */
    withLaterChanges(event: MatrixEvent): MatrixEvent {
        const id = event.getId()!;

        return this.find(id)?.event ?? (this.#children.has(id) ? this.keep(event) : event);
    }

    /** Holds an event of `glance`. */
    keep(event: MatrixEvent): MatrixEvent {
        const edit = event.replacingEvent();

        if (edit) this.#adopt(edit.event, edit);
        return this.#adopt(event.event, event).event;
    }

    /** The edits of a message, oldest first, by any sender. */
    editsOf(id: string): HeldEvent[] {
        return this.#childrenOf(id)
            .filter((child) => child.relation?.type === "m.replace")
            .sort((one, other) => one.at - other.at || (one.id < other.id ? -1 : 1));
    }

    /** The replies in a thread that are not deleted or hidden, oldest first. */
    repliesTo(root: string): HeldEvent[] {
        const isShown = ({ event }: HeldEvent): boolean =>
            !event.isRedacted() && !this.room.client.isUserIgnored(event.getSender() ?? "");

        return this.#childrenOf(root)
            .filter((child) => child.root === root && isShown(child))
            .sort((one, other) => one.arrivedAt - other.arrivedAt);
    }

    describeAllAgain(): void {
        for (const held of this.#byId.values()) held.describeAgain();
    }

    /** Forgets all events but these, and those that refer to them. */
    keepOnly(kept: ReadonlySet<HeldEvent>): void {
        const all = [...this.#byId.values()];
        const isKept = (held: HeldEvent | undefined): boolean => held !== undefined && kept.has(held);

        this.#byId.clear();
        this.#children.clear();
        this.reactions = new ReactionIndex();
        const ids = new Map(all.map((held) => [held.id, held]));
        for (const held of all) if (isKept(held) || isKept(ids.get(targetOf(held) ?? ""))) this.#index(held);
    }

    #concerns(passing: HeldEvent): boolean {
        const changed = passing.root || passing.relation?.type === "m.annotation" ? null : targetOf(passing);

        return this.#byId.has(passing.id) || this.#children.has(passing.id) || this.#byId.has(changed ?? "");
    }

    /** `existing`: an object for this event, which may be decrypted already. */
    #adopt(raw: Partial<IEvent>, existing: MatrixEvent | undefined): HeldEvent {
        const known = this.find(raw.event_id!);
        const held = known ?? new HeldEvent(this.#toEvent(raw, existing), this.room, this.find);
        const wasDeleted = known !== undefined && isDeleted(known.event);

        if (known) this.#refresh(known, raw);
        else this.#index(held);
        if (!known) this.#listenTo(held);

        const edit = bundledEditOf(raw);
        if (edit && held.relation?.type !== "m.replace") this.adopt([edit]);

        this.#bringUpToDate(held);
        this.#updateTargetOf(held);
        if (!known || wasDeleted !== isDeleted(held.event)) this.#report(held);

        return held;
    }

    /** Passes on what an event says about another one, or that it has lost its own content. */
    #report(held: HeldEvent): void {
        const { event, id } = held;
        const { roomId } = this.room;
        const eventId = targetOf(held);
        const message = this.find(eventId ?? "");

        if (isDeletion(event) && eventId) {
            this.listeners.report({ kind: "deleted", roomId, eventId, deletion: event.event });
        } else if (!event.isState() && isDeleted(event)) {
            const deletion = { ...event.getUnsigned().redacted_because };
            this.listeners.report({
                kind: "deleted",
                roomId,
                eventId: id,
                deletion: deletion.event_id ? deletion : null,
            });
        } else if (held.relation?.type === "m.replace" && (!message || this.#shownEdits.get(message) === held)) {
            this.listeners.report({ kind: "edited", roomId, eventId: held.relation.target, edit: event.event });
        }
    }

    #liveEvent(raw: Partial<IEvent>, isLive: boolean): MatrixEvent | undefined {
        return isLive ? this.room.findEventById(raw.event_id!) : undefined;
    }

    #toEvent(raw: Partial<IEvent>, existing: MatrixEvent | undefined): MatrixEvent {
        const { client, roomId } = this.room;
        const event = existing ?? client.getEventMapper({ decrypt: false })({ ...raw, room_id: roomId });

        // The mapper prefers the SDK's copy, which has missed what happened in a gap.
        if (isIncomplete(event.event) && !isIncomplete(raw)) return this.#ownEvent(raw);
        return hasLostContent(event, raw) ? this.#emptied(raw) : event;
    }

    /** Not shared with the SDK's timelines. The client still hears when its key is missing, or arrives. */
    #ownEvent(raw: Partial<IEvent>): MatrixEvent {
        const event = new MatrixEvent({ ...raw, room_id: this.room.roomId });
        if (event.isEncrypted()) this.room.client.reEmitter.reEmit(event, [MatrixEventEvent.Decrypted]);

        return event;
    }

    /** The server's copy has the current summary of a thread, and shows whether the message still exists. */
    #refresh(held: HeldEvent, raw: Partial<IEvent>): void {
        const isCompleted = isIncomplete(held.event.event) && !isIncomplete(raw) && !isDeleted(held.event);
        if (!isCompleted && !hasLostContent(held.event, raw)) {
            // What the device has removed from its own copy says nothing about this one.
            if (!isIncomplete(raw)) held.event.setUnsigned({ ...held.event.getUnsigned(), ...raw.unsigned });
            return;
        }

        held.event = isCompleted ? this.#ownEvent(raw) : this.#emptied(raw);
        this.#listenTo(held);
    }

    #emptied(raw: Partial<IEvent>): MatrixEvent {
        return new MatrixEvent({ ...raw, content: {}, room_id: this.room.roomId });
    }

    #delete(held: HeldEvent, deletion: MatrixEvent): void {
        const { event } = held;
        if (event.isState()) return event.makeRedacted(deletion, this.room);

        // `makeRedacted` would move a reply from its thread into the SDK's live timeline.
        const unsigned = { ...event.getUnsigned(), redacted_because: deletion.event as IEvent };
        held.event = this.#emptied({ ...event.event, unsigned });
    }

    #listenTo(held: HeldEvent): void {
        const onChanged = (): void => {
            if (this.find(held.id) !== held) return;

            this.#bringUpToDate(held);
            this.#updateTargetOf(held);
            this.listeners.onChange();
        };

        held.event.on(MatrixEventEvent.Decrypted, onChanged).on(MatrixEventEvent.Replaced, onChanged);
    }

    #index(held: HeldEvent): void {
        this.#byId.set(held.id, held);

        const target = targetOf(held);
        if (target === null || held.relation?.type === "m.annotation") return void this.reactions.add(held.event);
        this.#children.set(target, (this.#children.get(target) ?? new Set()).add(held));
    }

    #childrenOf(id: string): HeldEvent[] {
        return [...(this.#children.get(id) ?? [])];
    }

    #updateTargetOf(held: HeldEvent): void {
        const target = this.find(targetOf(held) ?? "");
        if (!target || target === held || held.root || held.relation?.type === "m.annotation") return;

        this.#bringUpToDate(target);

        // The deletion of an edit changes the edited message.
        const edited = target.relation?.type === "m.replace" ? this.find(target.relation.target) : undefined;
        if (edited) this.#bringUpToDate(edited);
    }

    /** Applies the deletion or the latest edit of an event. The SDK only does that within its own timelines. */
    #bringUpToDate(held: HeldEvent): void {
        held.describeAgain();

        const deletion = this.#childrenOf(held.id).find((child) => isDeletion(child.event));
        if (deletion && !held.event.isRedacted()) this.#delete(held, deletion.event);

        if (held.event.isRedacted()) this.reactions.remove(held.id);
        else this.reactions.add(held.event);

        if (held.event.isState() || isDeleted(held.event)) return;

        this.#applyLatestEdit(held);
        if (awaitsServer(held.event) && !held.isAttachment) this.listeners.onEditLost(held.id);
    }

    #applyLatestEdit(held: HeldEvent): void {
        const { event } = held;
        const edits = this.editsOf(held.id).filter((edit) => edit.event.getSender() === event.getSender());
        if (edits.length === 0) return;

        const shown = this.#shownEdits.get(held);
        if (shown && isDeleted(shown.event)) {
            this.#shownEdits.delete(held);
            this.#lostEdits.add(shown);
        }

        const latest = edits.findLast((edit) => !isDeleted(edit.event) || this.#lostEdits.has(edit));
        if (latest && !isDeleted(latest.event)) this.#shownEdits.set(held, latest);
        if (latest) void this.room.client.decryptEventIfNeeded(latest.event);
        if ((latest?.event ?? null) !== event.replacingEvent()) event.makeReplaced(latest?.event);
    }
}

function bundledEditOf(raw: Partial<IEvent>): Partial<IEvent> | undefined {
    const edit = raw.unsigned?.["m.relations"]?.["m.replace"] as Partial<IEvent> | undefined;

    return edit?.content ? edit : undefined;
}

/** The server checks who may delete a message, so what it cannot see does not count. */
function isDeletion(event: MatrixEvent): boolean {
    return event.getWireType() === "m.room.redaction" && !event.isState();
}

function targetOf({ event, relation }: HeldEvent): string | null {
    if (!isDeletion(event)) return relation?.target ?? null;

    const id: unknown = event.event.redacts ?? event.getContent().redacts;

    return typeof id === "string" ? id : null;
}

/** The message was deleted, or has expired, since the client received it. */
function hasLostContent(event: MatrixEvent, raw: Partial<IEvent>): boolean {
    const isEmpty = (content: object | undefined): boolean => Object.keys(content ?? {}).length === 0;

    return !event.isState() && isEmpty(raw.content) && !isEmpty(event.getWireContent());
}

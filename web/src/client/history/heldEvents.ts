/** The events of a room that the client holds, each once and in its latest form, wherever it came from. */
import { MatrixEvent, MatrixEventEvent, type IEvent, type Room } from "matrix-js-sdk";
import { logFailure } from "../../model/failureLog.ts";
import { ReactionIndex } from "../events/reactionIndex.ts";
import { HeldEvent } from "./heldEvent.ts";

export class HeldEvents {
    reactions = new ReactionIndex();
    readonly #byId = new Map<string, HeldEvent>();
    /** Edits, replies in threads and deletions, by the event that they refer to. */
    readonly #children = new Map<string, Set<HeldEvent>>();
    readonly #deleted = new WeakSet<HeldEvent>();

    /**
     * `onChange`: an event was decrypted or edited. `onEditLost`: the edit that a message showed was deleted, and only the
     * server knows the one before it.
     */
    constructor(
        private readonly room: Room,
        private readonly onChange: () => void,
        private readonly onEditLost: (id: string) => void,
    ) {}

    get size(): number {
        return this.#byId.size;
    }

    readonly find = (id: string): HeldEvent | undefined => this.#byId.get(id);

    /** Takes events as the server sent them. `isLive`: the SDK has just seen the same ones. */
    adopt(raws: readonly Partial<IEvent>[], isLive = false): HeldEvent[] {
        const adopted = new Set<HeldEvent>();
        for (const raw of raws) {
            try {
                if (typeof raw?.event_id === "string") adopted.add(this.#adopt(raw, isLive));
            } catch (error) {
                // One malformed event must not hide the others.
                logFailure("heldEvents", error);
            }
        }

        return [...adopted];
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

    #adopt(raw: Partial<IEvent>, isLive: boolean): HeldEvent {
        const known = this.find(raw.event_id!);
        const held = known ?? new HeldEvent(this.#toEvent(raw, isLive), this.room, this.find);

        if (known) this.#refresh(known, raw);
        else this.#index(held);
        if (!known) this.#listenTo(held);

        const edit = raw.unsigned?.["m.relations"]?.["m.replace"] as Partial<IEvent> | undefined;
        if (edit?.content && held.relation?.type !== "m.replace") this.adopt([edit]);

        this.#bringUpToDate(held);
        this.#updateTargetOf(held);

        return held;
    }

    #toEvent(raw: Partial<IEvent>, isLive: boolean): MatrixEvent {
        const { client, roomId } = this.room;
        const live = isLive ? this.room.findEventById(raw.event_id!) : undefined;
        const event = live ?? client.getEventMapper({ decrypt: false })({ ...raw, room_id: roomId });

        // The mapper prefers the SDK's copy, which has missed what happened in a gap.
        return hasLostContent(event, raw) ? this.#emptied(raw) : event;
    }

    /** The server's copy has the current summary of a thread, and shows whether the message still exists. */
    #refresh(held: HeldEvent, raw: Partial<IEvent>): void {
        if (!hasLostContent(held.event, raw))
            return held.event.setUnsigned({ ...held.event.getUnsigned(), ...raw.unsigned });

        held.event = this.#emptied(raw);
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
            this.onChange();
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

        const isNewlyDeleted = !held.relation && !this.#deleted.has(target);
        this.#bringUpToDate(target);
        if (isNewlyDeleted) this.#deleted.add(target);

        // The deletion of an edit changes the edited message.
        const edited = target.relation?.type === "m.replace" ? this.find(target.relation.target) : undefined;
        if (edited) this.#bringUpToDate(edited);
        if (edited && isNewlyDeleted && !edited.event.replacingEvent()) this.onEditLost(edited.id);
    }

    /** Applies the deletion or the latest edit of an event. The SDK only does that within its own timelines. */
    #bringUpToDate(held: HeldEvent): void {
        const children = this.#childrenOf(held.id);
        held.describeAgain();

        const deletion = children.find((child) => isDeletion(child.event));
        if (deletion && !held.event.isRedacted()) this.#delete(held, deletion.event);

        const { event } = held;
        if (event.isRedacted()) this.reactions.remove(held.id);
        else this.reactions.add(event);

        const edits = children.filter((child) => child.relation?.type === "m.replace").map((child) => child.event);
        if (edits.length === 0) return;

        const valid = edits.filter((edit) => edit.getSender() === event.getSender() && !edit.isRedacted());
        const latest = valid.sort((one, other) => one.getTs() - other.getTs()).at(-1);
        if (latest) void this.room.client.decryptEventIfNeeded(latest);
        if ((latest ?? null) !== event.replacingEvent()) event.makeReplaced(latest);
    }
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

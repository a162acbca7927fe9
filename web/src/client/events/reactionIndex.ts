/** Reactions by message. They are small, so they remain when the messages themselves are unloaded. */
import type { MatrixEvent } from "matrix-js-sdk";
import { displayKey } from "../../model/reactions.ts";
import type { Reaction } from "../../model/timeline.ts";

interface StoredReaction {
    id: string;
    sender: string;
    key: string;
    at: number;
}

const PER_MESSAGE_MAX = 10_000;
const SHOWN_MAX = 60;

export class ReactionIndex {
    readonly #byTarget = new Map<string, Map<string, StoredReaction>>();
    readonly #targetOf = new Map<string, string>();
    readonly #redacted = new Set<string>();

    /** Adds a reaction, and returns the id of the message that changes. */
    add(event: MatrixEvent): string | null {
        if (event.getType() !== "m.reaction" || event.isRedacted() || event.isState()) return null;
        const relation = event.getRelation() as { rel_type?: unknown; event_id?: unknown; key?: unknown } | null;
        const [id, sender] = [event.getId(), event.getSender()];
        if (!id || !sender || relation?.rel_type !== "m.annotation") return null;
        const { event_id: target, key } = relation;
        if (typeof target !== "string" || typeof key !== "string" || key === "") return null;
        if (this.#redacted.has(id) || this.#targetOf.has(id)) return null;
        let all = this.#byTarget.get(target);
        if (!all) {
            all = new Map();
            this.#byTarget.set(target, all);
        }
        if (all.size >= PER_MESSAGE_MAX) return null;
        all.set(id, { id, sender, key: key.slice(0, 200), at: event.getTs() });
        this.#targetOf.set(id, target);
        return target;
    }

    /** Removes a reaction, and returns the id of its message. */
    remove(eventId: string): string | null {
        this.#redacted.add(eventId);
        const target = this.#targetOf.get(eventId);
        if (target === undefined) return null;
        this.#targetOf.delete(eventId);
        this.#byTarget.get(target)?.delete(eventId);
        return target;
    }

    /**
     * The reactions of a message, in the order in which they first appeared. `hidden` are being removed, `waiting` have
     * not been sent, `unheard` are from ignored users.
     */
    reactionsOf(
        target: string,
        me: string,
        hidden: ReadonlySet<string>,
        waiting: readonly { key: string; txnId: string }[],
        unheard: readonly string[] = [],
    ): Reaction[] {
        const found = new Map<string, { people: Set<string>; mine: string | null; first: number }>();
        const entry = (key: string, at: number) => {
            let one = found.get(key);
            if (!one) {
                one = { people: new Set(), mine: null, first: at };
                found.set(key, one);
            }
            one.first = Math.min(one.first, at);
            return one;
        };
        for (const { id, sender, key, at } of this.#byTarget.get(target)?.values() ?? []) {
            if (hidden.has(id) || unheard.includes(sender)) continue;
            const one = entry(key, at);
            one.people.add(sender);
            if (sender === me) one.mine = id;
        }
        for (const { key, txnId } of waiting) {
            const one = entry(key, Infinity);
            one.people.add(me);
            one.mine ??= `~${txnId}`;
        }
        return [...found]
            .sort(([, a], [, b]) => a.first - b.first || 0)
            .slice(0, SHOWN_MAX)
            .map(([key, { people, mine }]) => ({
                key,
                shown: displayKey(key),
                count: people.size,
                mine,
                people: [...people],
            }));
    }
}

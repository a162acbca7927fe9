/** The read receipts of a room: the person's own marks, and how far the others have read. Pure. */
import { EVERYWHERE, type Mark } from "./unread.ts";

export const PUBLIC = "m.read";
export const PRIVATE = "m.read.private";

export type ReceiptType = typeof PUBLIC | typeof PRIVATE;

export interface OwnMark extends Mark {
    type: ReceiptType;
    /** When it was set. */
    at: number;
}

const entriesOf = (value: unknown): [string, unknown][] =>
    typeof value === "object" && value !== null ? Object.entries(value) : [];

export class Receipts {
    readonly #own = new Map<string, OwnMark>();
    /** The event that each other member has read, by scope. */
    readonly #others = new Map<string, Map<string, string>>();

    readonly #aliases = new Map<string, string>();

    constructor(private readonly me: string) {}

    get own(): OwnMark[] {
        return [...this.#own.values()].flatMap((mark) => {
            const alias = this.#aliases.get(mark.eventId);

            return alias ? [mark, { ...mark, eventId: alias }] : [mark];
        });
    }

    /** A mark on an event that pages omit also counts for this earlier one. */
    addAlias(eventId: string, earlierId: string): void {
        this.#aliases.set(eventId, earlierId);
    }

    /** Takes the content of `m.receipt`. Returns true if it has a mark of this person. */
    add(content: unknown): boolean {
        let hasOwn = false;
        for (const [eventId, types] of entriesOf(content)) {
            for (const [type, users] of entriesOf(types)) {
                if (type !== PUBLIC && type !== PRIVATE) continue;

                for (const [user, data] of entriesOf(users)) {
                    const { thread_id: thread, ts } = (data ?? {}) as { thread_id?: unknown; ts?: unknown };
                    const scope = typeof thread === "string" ? thread : EVERYWHERE;

                    hasOwn ||= user === this.me;
                    if (user === this.me) this.setOwn({ scope, eventId, type, at: Number(ts) || 0 }, "server");
                    else this.#others.set(scope, (this.#others.get(scope) ?? new Map()).set(user, eventId));
                }
            }
        }

        return hasOwn;
    }

    /** This page's marks are kept beside the server's, which may be behind or ahead. */
    setOwn(mark: OwnMark, source: "server" | "page"): void {
        this.#own.set(`${source} ${mark.type} ${mark.scope}`, mark);
    }

    /** The server has refused a mark of this page. */
    withdraw({ type, scope, eventId }: OwnMark): void {
        const key = `page ${type} ${scope}`;

        if (this.#own.get(key)?.eventId === eventId) this.#own.delete(key);
    }

    /** The other members whose receipts apply to a scope, by the event that they have read. */
    readersIn(scope: string): Map<string, string[]> {
        const readers = new Map<string, string[]>();
        for (const [user, eventId] of [scope, EVERYWHERE].flatMap((one) => [...(this.#others.get(one) ?? [])])) {
            if (!readers.has(eventId)) readers.set(eventId, []);
            readers.get(eventId)!.push(user);
        }

        return readers;
    }
}

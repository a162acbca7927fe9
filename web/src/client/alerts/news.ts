/**
 * What recipients have to notice after they have answered: updates, the state of their call for help, and the end.
 * People who are on their way do not look at the screen, so news stays until they confirm it in this window.
 */
import { Store } from "../../model/store.ts";
import type { InboxEntry, Summary } from "./api.ts";

/** The answer of a check-in that calls for help. */
export const NEED_HELP = 2;
/** The answer that counts towards the people needed. */
const ACCEPT = 1;

export interface News {
    entry: InboxEntry;
    kind: "ended" | "withdrawn" | "help" | "update";
}

/** What the user knows of an open alert. */
interface Known {
    updates: number;
    help: string | null;
}

export const needsHelp = ({ alert, answer }: InboxEntry): boolean =>
    alert.check_in && !alert.closure && answer?.choice === NEED_HELP;

/** Each reminder and update shows an unanswered alert again. */
export const roundOf = ({ alert, round }: InboxEntry): string => `${alert.id} ${round} ${alert.updates.length}`;

const helpStateOf = (entry: InboxEntry): string | null =>
    needsHelp(entry) ? `${entry.answer?.at} ${entry.helper?.user_id}` : null;

/** An expiry is no all-clear, nor is an end that the server has decided without a word, nor a replaced warning. */
function isAllClear({ closure, sender }: Summary): boolean {
    if (closure?.ending !== "ended") return false;

    const hasReason = !!closure.note && !sender.user_id.startsWith("source:cap:");
    return !!closure.by || hasReason || sender.user_id.startsWith("site:");
}

const rankOf = ({ entry: { alert } }: News): number => 2 * Number(alert.drill) + Number(!!alert.closure);

export class AlertNews extends Store<readonly News[]> {
    #entries: readonly InboxEntry[] = [];
    #known = new Map<string, Known>();

    constructor(private readonly userId: string) {
        super([]);
    }

    receive(entries: readonly InboxEntry[]): void {
        const before = this.#known;
        this.#entries = entries;
        this.#known = new Map();

        for (const { alert, answer } of entries) {
            const known = before.get(alert.id);
            if (alert.closure && !known) continue;

            // An unanswered alert shows its updates itself.
            const updates = alert.updates.filter(({ at }) => !answer || at <= answer.at).length;
            this.#known.set(alert.id, answer && known ? known : { updates, help: null });
        }
        this.#publish();
    }

    /** `entry` is the state that the user has seen. */
    confirm(entry: InboxEntry): void {
        const { id, closure, updates } = entry.alert;
        if (closure) this.#known.delete(id);
        else this.#known.set(id, { updates: updates.length, help: helpStateOf(entry) });
        this.#publish();
    }

    #publish(): void {
        const all = this.#entries.flatMap((entry) => {
            const kind = this.#kindOf(entry);
            return kind ? [{ entry, kind }] : [];
        });
        this.set(all.sort((one, other) => rankOf(one) - rankOf(other)));
    }

    #kindOf(entry: InboxEntry): News["kind"] | null {
        const { alert, answer } = entry;
        const known = this.#known.get(alert.id);
        if (!known || alert.closure?.by === this.userId) return null;
        if (needsHelp(entry) && known.help !== helpStateOf(entry)) return "help";

        if (alert.severity === "information") return null;
        if (alert.closure?.ending === "withdrawn") return "withdrawn";
        if (alert.filled && answer?.choice !== ACCEPT) return null;
        if (alert.closure) return isAllClear(alert) ? "ended" : null;
        return alert.updates.length > known.updates ? "update" : null;
    }
}

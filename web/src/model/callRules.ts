/** The order in a call, which hosts set and the server enforces. Pure. */

/** The state event with the rules. Those who can send it are the hosts. */
export const CALL_RULES = "io.alphorn.call.rules";

export interface CallRules {
    /** Who may speak, apart from hosts and exceptions: everybody, nobody, or nobody and without pictures. */
    mode: "open" | "muted" | "presenters";
    /** The exceptions: whether a user may speak. */
    people: Readonly<Record<string, boolean>>;
    ended: boolean;
}

/** A listener sends nothing, and has no tile. */
export type CallRole = "speaker" | "muted" | "listener";

export const OPEN_RULES: CallRules = { mode: "open", people: {}, ended: false };

/** Like the server, this takes an invalid content for the default one. */
export function parseCallRules(content: Readonly<Record<string, unknown>>): CallRules {
    const { mode = "open", people = {}, ended = false } = content;
    if (mode !== "open" && mode !== "muted" && mode !== "presenters") return OPEN_RULES;
    if (typeof ended !== "boolean" || typeof people !== "object" || !people || Array.isArray(people)) return OPEN_RULES;
    if (Object.values(people).some((heard) => typeof heard !== "boolean")) return OPEN_RULES;
    return { mode, people: people as CallRules["people"], ended };
}

export function roleOf({ mode, people }: CallRules, userId: string, isHost: boolean): CallRole {
    if (isHost || (people[userId] ?? mode === "open")) return "speaker";
    return mode === "presenters" ? "listener" : "muted";
}

/** Only real exceptions are kept, so that the event stays small. */
export function withHeard(rules: CallRules, userId: string, heard: boolean): CallRules {
    const { [userId]: _before, ...others } = rules.people;
    return { ...rules, people: heard === (rules.mode === "open") ? others : { ...others, [userId]: heard } };
}

/** The rules for the next call of the room. A town hall stays one, with its presenters. */
export const reopened = (rules: CallRules): CallRules =>
    rules.mode === "presenters" ? { ...rules, ended: false } : OPEN_RULES;

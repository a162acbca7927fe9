/** Finds lines of a list that are, or could be, about the same person. */
import { foldName } from "./names.ts";
import type { PersonLine } from "./people.ts";

export interface Repeat {
    problem: "duplicate" | "shared_email" | "shared_username";
    /** The other line. */
    sameAs: number;
}

export function groupBy<T>(all: Iterable<T>, keyOf: (one: T) => string | null): Map<string, T[]> {
    const groups = new Map<string, T[]>();
    for (const one of all) {
        const key = keyOf(one);
        if (key === null) continue;
        const group = groups.get(key);
        if (group) group.push(one);
        else groups.set(key, [one]);
    }
    return groups;
}

export function nameKey({ person }: PersonLine): string {
    return foldName(person.display_name);
}

function identityOf(one: PersonLine): string {
    const { username, suggested, email, phone, department, role, site } = one.person;
    if (!suggested) return JSON.stringify([nameKey(one), username, email?.toLowerCase(), one.employeeNumber]);
    const login = one.hasLogin ? username : "";
    const details = email ? [email.toLowerCase()] : [phone?.replace(/\D/g, ""), department, role, site];
    return JSON.stringify([nameKey(one), one.employeeNumber || [login, ...details]]);
}

/** By line: those that repeat an earlier one, and different people with one address or username, who would get one account. */
export function findRepeats(people: readonly PersonLine[]): Map<number, Repeat> {
    const repeats = new Map<number, Repeat>();
    for (const [first, ...others] of groupBy(people, identityOf).values()) {
        for (const { line } of others) repeats.set(line, { problem: "duplicate", sameAs: first!.line });
    }
    const accountOf = ({ line, person, hasLogin }: PersonLine): string | null => {
        if (repeats.has(line)) return null;
        if (!person.suggested) return person.username;
        return hasLogin ? null : (person.email?.toLowerCase() ?? null);
    };
    for (const sharing of groupBy(people, accountOf).values()) {
        if (sharing.length === 1) continue;
        const problem = sharing[0]!.person.suggested ? "shared_email" : "shared_username";
        for (const [at, { line }] of sharing.entries())
            repeats.set(line, { problem, sameAs: sharing[at === 0 ? 1 : 0]!.line });
    }
    return repeats;
}

/** Lines with this key are one person in two departments, or namesakes with the number of the switchboard. */
export function lookalikeKey(one: PersonLine): string | null {
    const digits = one.person.phone?.replace(/\D/g, "").slice(-9);
    return digits ? `${nameKey(one)}\n${digits}` : null;
}

/** Whether the list itself says that a line is a person of its own. */
export function isIdentified({ person, employeeNumber, hasLogin }: PersonLine): boolean {
    return Boolean(!person.suggested || person.email || employeeNumber || hasLogin);
}

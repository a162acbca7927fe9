/** Decides which existing account belongs to which line. The order of the lines never matters. */
import type { PersonLine } from "./people.ts";
import { groupBy } from "./repeats.ts";

/** An account with the name or the e-mail address of a line. */
export interface Candidate {
    username: string;
    /** The fields that are different in the line. */
    changes: readonly string[];
}

export interface Claim<C extends Candidate = Candidate> {
    one: PersonLine;
    candidates: readonly C[];
    /** The list has another line with this name. */
    hasNamesake: boolean;
    /** Somebody with this name cannot be compared: a person who has left, or a line with a problem. */
    hasUnknownNamesake: boolean;
}

const DETAILS = ["phone", "department", "role", "site"] as const;
type Field = (typeof DETAILS)[number] | "email";

function agrees({ person }: PersonLine, { changes }: Candidate, field: Field): boolean {
    return person[field] !== null && !changes.includes(field);
}

function differs({ changes }: Candidate, field: Field): boolean {
    return changes.includes(field);
}

/** Whether no other account can fit better. */
export function isCertain(one: PersonLine, account: Candidate): boolean {
    return one.hasLogin ? account.username === one.person.username : agrees(one, account, "email");
}

/** Whether only one line and one account have the name. */
export function isSole({ candidates, hasNamesake, hasUnknownNamesake }: Claim): boolean {
    return candidates.length === 1 && !hasNamesake && !hasUnknownNamesake;
}

/** People get a new number or change department. With both, or with another login as well, it may be somebody else. */
function isSuspicious({ hasLogin }: PersonLine, account: Candidate): boolean {
    return [hasLogin, differs(account, "phone"), differs(account, "department")].filter(Boolean).length > 1;
}

type Rule = (claim: Claim, account: Candidate) => boolean;

/** From the strongest evidence to the weakest. */
const RULES: Rule[] = [
    ({ one }, account) => isCertain(one, account),
    ({ one }, account) => agrees(one, account, "email"),
    (claim, account) => isSole(claim) && (claim.one.person.confirmed === true || !isSuspicious(claim.one, account)),
    ({ one }, account) =>
        DETAILS.some((field) => agrees(one, account, field)) && !DETAILS.some((field) => differs(account, field)),
    ({ one, hasUnknownNamesake }, account) =>
        agrees(one, account, "phone") || (agrees(one, account, "department") && !hasUnknownNamesake && !one.hasLogin),
];

/** By line, the account for which a rule fits no other line, while it fits no other account. `taken` are usernames. */
export function matchAccounts<C extends Candidate>(
    claims: readonly Claim<C>[],
    taken: ReadonlySet<string>,
): Map<number, C> {
    const matches = new Map<number, C>();
    const used = new Set(taken);
    for (const rule of RULES) {
        const pairs = claims.flatMap((claim) => {
            if (matches.has(claim.one.line)) return [];
            const fitting = claim.candidates.filter((account) => !used.has(account.username) && rule(claim, account));
            return fitting.map((account) => ({ line: claim.one.line, account, isOnly: fitting.length === 1 }));
        });
        for (const [username, [pair, rival]] of groupBy(pairs, ({ account }) => account.username)) {
            if (rival || !pair?.isOnly) continue;
            matches.set(pair.line, pair.account);
            used.add(username);
        }
    }
    return matches;
}

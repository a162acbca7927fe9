/** Imports a list of people in parts: first a preview, then the import. Both can be repeated. */
import { isSole, matchAccounts } from "../../model/admin/import/matching.ts";
import { foldName } from "../../model/admin/import/names.ts";
import type { ImportedPerson, LineProblem, PersonLine } from "../../model/admin/import/people.ts";
import {
    findRepeats,
    groupBy,
    isIdentified,
    lookalikeKey,
    nameKey,
    type Repeat,
} from "../../model/admin/import/repeats.ts";
import type { AdminApi } from "./admin.ts";
import {
    DRY_RUN_PART,
    hasFormerNamesake,
    ImportSearch,
    isIncomplete,
    partsOf,
    type Search,
    type ServerProblem,
    type ServerResult,
} from "./importSearch.ts";

export type ImportProblem =
    ServerProblem | LineProblem | Repeat["problem"] | "namesake" | "many_namesakes" | "possible_duplicate";

/** What the import changes for one line of the list. */
export interface ImportLine {
    line: number;
    person: ImportedPerson;
    userId: string | null;
    effect: ServerResult["effect"];
    changes: readonly string[];
    problem: ImportProblem | null;
    /** The line that the problem refers to. */
    sameAs: number | null;
    /** If the administrator is asked, or has answered: the user ids to choose from, in addition to a new account. */
    choices?: readonly string[];
    /** The name is on only this line and one account, so `confirmed` answers the question as well. */
    isSoleNamesake?: boolean;
}

export interface ImportPreview {
    lines: readonly ImportLine[];
    newGroups: readonly string[];
}

/** By line, the user id that the administrator has chosen, or `NEW_ACCOUNT`. */
export type Answers = ReadonlyMap<number, string>;
export const NEW_ACCOUNT = "new";

type Progress = (done: number, all: number) => void;

/** Small enough that the progress is visible, and that a server answers in time. */
const IMPORT_PART = 25;

/** Returns what the import would change. A line whose account is not clear is refused until `answers` has it. */
export async function previewImport(
    admin: AdminApi,
    people: readonly PersonLine[],
    onProgress: Progress,
    answers: Answers = new Map(),
    server = new ImportSearch(admin),
): Promise<ImportPreview> {
    const lines = new Map<number, ImportLine>();
    const repeats = findRepeats(people.filter(({ problem }) => !problem));
    for (const one of people) {
        const repeat = repeats.get(one.line);
        const problem = one.problem ?? repeat?.problem;
        if (problem) lines.set(one.line, refusal(one, problem, repeat?.sameAs));
    }
    const searches: Search[] = [];
    const open = people.filter(({ line }) => !lines.has(line));
    for (const part of partsOf(open, DRY_RUN_PART)) {
        onProgress(lines.size + searches.length, people.length);
        searches.push(...(await server.find(part)));
    }
    const fresh = assignAccounts(people, searches, answers, lines);
    const taken = new Set([...lines.values()].flatMap(({ userId, person }) => (userId ? [person.username] : [])));
    const allocated = await server.allocate(fresh, taken);
    for (const { one } of fresh) lines.set(one.line, importLine(one, allocated.get(one.line)!));
    for (const { one, accounts } of searches) {
        if (answers.has(one.line)) lines.get(one.line)!.choices = accounts.flatMap(({ user_id }) => user_id ?? []);
    }
    onProgress(people.length, people.length);
    const all = people.map(({ line }) => lines.get(line)!);
    const wanted = new Set(all.filter(isChanging).flatMap(({ person }) => person.groups.map(foldName)));
    const newGroups = [...groupBy(server.newGroups, foldName)].flatMap(([key, [name]]) =>
        wanted.has(key) ? name! : [],
    );
    return { lines: all, newGroups: newGroups.sort((a, b) => a.localeCompare(b)) };
}

/** Adds the lines that have an account, a problem or a question to `lines`. Returns the others, who need a username. */
function assignAccounts(
    people: readonly PersonLine[],
    searches: readonly Search[],
    answers: Answers,
    lines: Map<number, ImportLine>,
): Search[] {
    const owners = new Map<string, number>();
    const assign = (one: PersonLine, result: ServerResult): void => {
        const owner = owners.get(result.username ?? "");
        lines.set(one.line, owner === undefined ? importLine(one, result) : refusal(one, "duplicate", owner));
        if (result.username && owner === undefined) owners.set(result.username, one.line);
    };
    for (const search of searches) {
        const { one, accounts, series } = search;
        const end = series[0]!.end;
        const chosen = accounts.find(({ user_id }) => user_id === answers.get(one.line));
        if (chosen) assign(one, chosen);
        else if (end && (!one.person.suggested || isInvalid(end))) assign(one, end);
        else if (isIncomplete(search)) lines.set(one.line, refusal(one, "many_namesakes"));
    }
    const distinct = people.filter(({ line }) => lines.get(line)?.problem !== "duplicate");
    const counts = groupBy(distinct, nameKey);
    const unknown = new Set(distinct.filter(({ line }) => lines.get(line)?.problem).map(nameKey));
    const undecided = searches.filter(({ one }) => !lines.has(one.line));
    const claims = undecided
        .filter(({ one }) => answers.get(one.line) !== NEW_ACCOUNT)
        .map((search) => ({
            one: search.one,
            candidates: search.accounts,
            hasNamesake: counts.get(nameKey(search.one))!.length > 1,
            hasUnknownNamesake: unknown.has(nameKey(search.one)) || hasFormerNamesake(search),
        }));
    const matches = matchAccounts(claims, new Set(owners.keys()));
    for (const { one } of claims) if (matches.has(one.line)) assign(one, matches.get(one.line)!);
    const sole = new Set(claims.filter(isSole).map(({ one }) => one));
    // Of lines that look alike, one with an account or an address stands for the person.
    const weight = (one: PersonLine): number => Number(lines.has(one.line) || isIdentified(one));
    const usable = distinct.filter(({ line }) => !lines.get(line)?.problem).sort((a, b) => weight(b) - weight(a));
    const lookalikes = groupBy(usable, lookalikeKey);
    return undecided.filter((search) => {
        const { one } = search;
        if (lines.has(one.line)) return false;
        if (answers.get(one.line) === NEW_ACCOUNT) return true;
        const doubt = doubtAbout(search, owners, lookalikes.get(lookalikeKey(one) ?? "")?.[0] ?? one);
        if (doubt?.problem === "namesake") doubt.isSoleNamesake = sole.has(one);
        if (doubt) lines.set(one.line, doubt);
        return !doubt;
    });
}

/** Whether the server refuses the line itself, whatever its username is. */
function isInvalid({ problem }: ServerResult): boolean {
    return problem !== null && !["username_taken", "former_person", "unconfirmed_account"].includes(problem);
}

/** Why a line without an account is not simply a new person. */
function doubtAbout(search: Search, owners: ReadonlyMap<string, number>, lookalike: PersonLine): ImportLine | null {
    const { one, accounts, series } = search;
    const free = accounts.filter(({ username }) => !owners.has(username));
    if (free.length > 0) return { ...refusal(one, "namesake"), choices: free.flatMap(({ user_id }) => user_id ?? []) };
    if (hasFormerNamesake(search)) return refusal(one, "former_person");
    const unconfirmed = series.findIndex(({ end }) => end?.problem === "unconfirmed_account");
    if (unconfirmed >= 0) return { ...refusal(one, "unconfirmed_account"), choices: unconfirmed > 0 ? [] : undefined };
    if (lookalike === one || isIdentified(one)) return null;
    return { ...refusal(one, "possible_duplicate", lookalike.line), choices: [] };
}

function refusal({ line, person }: PersonLine, problem: ImportProblem, sameAs: number | null = null): ImportLine {
    return { line, person, userId: null, effect: "refused", changes: [], problem, sameAs };
}

function importLine({ line, person }: PersonLine, found: ServerResult): ImportLine {
    const { username, user_id: userId, effect, changes, problem } = found;
    // A new username stays a suggestion: somebody may register it before the import, or an earlier attempt has created it.
    const suggested = person.suggested && (effect === "created" || effect === "refused");
    const chosen = { username: username ?? person.username, suggested, phone: found.phone ?? person.phone };
    return { line, person: { ...person, ...chosen }, userId, effect, changes, problem, sameAs: null };
}

export function isChanging({ effect }: ImportLine): boolean {
    return effect === "created" || effect === "changed";
}

/** Imports all lines without a problem that change something. Returns those that the server has refused meanwhile. */
export async function importPeople(
    admin: AdminApi,
    lines: readonly ImportLine[],
    onProgress: Progress,
): Promise<ImportLine[]> {
    const changing = lines.filter(isChanging);
    const refused: ImportLine[] = [];
    let done = 0;
    onProgress(done, changing.length);
    for (const part of partsOf(changing, IMPORT_PART)) {
        const body = { people: part.map(({ person }) => person), with_rooms: true };
        const result = await admin.call("post", "/people/import", { body });
        result.people.forEach(({ problem }, index) => {
            if (problem) refused.push({ ...part[index]!, effect: "refused", problem });
        });
        done += part.length;
        onProgress(done, changing.length);
    }
    return refused;
}

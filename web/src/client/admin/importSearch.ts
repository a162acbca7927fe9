/** Asks the server, with dry runs of the import, which accounts and free usernames there are for the people of a list. */
import { isCertain } from "../../model/admin/import/matching.ts";
import type { Alias, ImportedPerson, PersonLine } from "../../model/admin/import/people.ts";
import { groupBy } from "../../model/admin/import/repeats.ts";
import type { AdminApi, ResponseBody } from "./admin.ts";

export type ServerResult = ResponseBody<"/people/import", "post">["people"][number];
export type ServerProblem = NonNullable<ServerResult["problem"]>;
export type Account = ServerResult & { username: string };

/** The limit of the server. */
export const DRY_RUN_PART = 200;

/** Each line is compared with each account of its name, so the cost would otherwise grow faster than the list. */
const CANDIDATES_MAX = 20;

/** An account that was closed without ever being imported causes the same answer for every `skip`. */
const FORMER_MAX = 4;

/** The usernames "a.meier", "a.meier2" and so on. The server returns those that are free or have the person's name. */
interface Series {
    alias: Alias;
    /** How many of them were seen before `end`. */
    skip: number;
    /** How many of those belong to people who have left. */
    former: number;
    /** The first free username, or the reason why there is none. */
    end: ServerResult | null;
}

export interface Search {
    one: PersonLine;
    accounts: Account[];
    /** The first one is that of the suggested username. */
    series: Series[];
}

export function partsOf<T>(all: readonly T[], size: number): T[][] {
    return Array.from({ length: Math.ceil(all.length / size) }, (_, part) => all.slice(part * size, (part + 1) * size));
}

function hasUsername(result: ServerResult): result is Account {
    return result.username !== null;
}

/** Whether there are more accounts with the name than were compared. */
export function isIncomplete({ accounts }: Search): boolean {
    return accounts.length > CANDIDATES_MAX;
}

export function hasFormerNamesake({ series }: Search): boolean {
    return series.some(({ former, end }, at) => former > 0 && (at === 0 || end?.effect === "created"));
}

/** Remembers its results, so that an answer of the administrator does not repeat all requests. */
export class ImportSearch {
    /** The names of groups that do not exist yet. */
    readonly newGroups = new Set<string>();
    readonly #searches = new WeakMap<PersonLine, Search>();

    constructor(private readonly admin: AdminApi) {}

    async #dryRun(people: readonly ImportedPerson[]): Promise<ServerResult[]> {
        const results: ServerResult[] = [];
        for (const part of partsOf(people, DRY_RUN_PART)) {
            const result = await this.admin.call("post", "/people/import", { body: { people: part, dry_run: true } });
            for (const name of result.new_groups) this.newGroups.add(name);
            results.push(...result.people);
        }
        return results;
    }

    /** Finds all accounts that could belong to each person. */
    async find(people: readonly PersonLine[]): Promise<Search[]> {
        const searches = people.map((one) => this.#searches.get(one) ?? startSearch(one));
        for (;;) {
            const open = searches.flatMap((search) => openSeries(search).map((series) => ({ search, series })));
            if (open.length === 0) break;
            const results = await this.#dryRun(open.map(({ search, series }) => request(search, series, 0)));
            for (const [at, { search, series }] of open.entries()) record(search, series, results[at]!);
        }
        for (const search of searches) this.#searches.set(search.one, search);
        return searches;
    }

    /** By line, a free username for each person, or the refusal. `taken` are the usernames of other lines. */
    async allocate(searches: readonly Search[], taken: ReadonlySet<string>): Promise<Map<number, ServerResult>> {
        const results = new Map<number, ServerResult>();
        const used = new Set(taken);
        /** How many free usernames of each series were handed out. */
        const counts = new Map<string, number>();
        const accept = ({ one }: Search, result: ServerResult): boolean => {
            if (hasUsername(result) && (result.effect !== "created" || used.has(result.username))) return false;
            if (hasUsername(result)) used.add(result.username);
            results.set(one.line, result);
            return true;
        };
        const isFull = (result: ServerResult | null): boolean => result?.problem === "username_taken";
        let open = searches.map((search) => ({
            search,
            left: search.series.filter(
                ({ alias, end }, at) =>
                    alias.display_name === search.one.person.display_name && (at === 0 ? !isFull(end) : !end?.problem),
            ),
        }));
        const full = new Set<string>();
        while (open.length > 0) {
            const asked: { item: (typeof open)[number]; person: ImportedPerson }[] = [];
            const postponed: typeof open = [];
            const round = new Map<string, number>();
            for (const item of open) {
                const series = item.left.find(({ alias }) => !full.has(alias.username));
                if (!series) {
                    accept(item.search, NO_USERNAME);
                    continue;
                }
                const { username } = series.alias;
                if (series.end && accept(item.search, series.end)) continue;
                // A series ends somewhere, so it is not asked for thousands of usernames at once.
                round.set(username, (round.get(username) ?? 0) + 1);
                if (round.get(username)! > DRY_RUN_PART) postponed.push(item);
                else {
                    counts.set(username, (counts.get(username) ?? 0) + 1);
                    asked.push({ item, person: request(item.search, series, counts.get(username)!) });
                }
            }
            const answers = await this.#dryRun(asked.map(({ person }) => person));
            const again = asked.filter(({ item, person }, at) => {
                if (isFull(answers[at]!)) full.add(person.username);
                return isFull(answers[at]!) || !accept(item.search, answers[at]!);
            });
            open = [...again.map(({ item }) => item), ...postponed];
        }
        return results;
    }
}

const NO_USERNAME: ServerResult = {
    username: null,
    user_id: null,
    effect: "refused",
    changes: [],
    problem: "username_taken",
};

function startSearch(one: PersonLine): Search {
    const { username, display_name, suggested } = one.person;
    const aliases = [{ username, display_name }, ...(suggested ? (one.aliases ?? []) : [])];
    const distinct = groupBy(aliases, (alias) => `${alias.username} ${alias.display_name}`).values();
    return {
        one,
        accounts: [],
        series: [...distinct].map(([alias]) => ({ alias: alias!, skip: 0, former: 0, end: null })),
    };
}

function request({ one }: Search, { alias, skip }: Series, more: number): ImportedPerson {
    return { ...one.person, ...alias, skip: skip + more };
}

/** The other series are only searched if the first one has no account that is certain. */
function openSeries(search: Search): Series[] {
    const { one, accounts, series } = search;
    if (isIncomplete(search) || accounts.some((account) => isCertain(one, account))) return [];
    return (series[0]!.end ? series : series.slice(0, 1)).filter(({ end }) => !end);
}

function record({ one, accounts }: Search, series: Series, result: ServerResult): void {
    const isFormer = result.problem === "former_person" && ++series.former < FORMER_MAX;
    const exists = hasUsername(result) && result.effect !== "created";
    if (!one.person.suggested || !(exists || isFormer)) {
        series.end = result;
        return;
    }
    series.skip++;
    if (!exists || accounts.some(({ username }) => username === result.username)) return;
    const isRenamed = series.alias.display_name !== one.person.display_name;
    const changes = [...new Set(["display_name", ...result.changes])];
    accounts.push(isRenamed ? { ...result, effect: "changed", changes } : result);
}

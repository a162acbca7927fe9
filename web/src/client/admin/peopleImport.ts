/** Imports a list of people in parts: first a preview, then the import. Both can be repeated. */
import type { ImportedPerson, PersonLine } from "../../model/admin/import/people.ts";
import type { AdminApi, ResponseBody } from "./admin.ts";

type ServerResult = ResponseBody<"/people/import", "post">["people"][number];

export type ImportProblem = NonNullable<ServerResult["problem"]> | "duplicate";

/** What the import changes for one line of the list. */
export interface ImportLine extends PersonLine {
    userId: string | null;
    effect: ServerResult["effect"];
    changes: readonly string[];
    problem: ImportProblem | null;
    /** The line that contains the same person. */
    sameAs: number | null;
}

export interface ImportPreview {
    lines: readonly ImportLine[];
    newGroups: readonly string[];
}

type Progress = (done: number, all: number) => void;

const PREVIEW_PART = 200;
/** Small enough that the progress is visible, and that a server answers in time. */
const IMPORT_PART = 25;

function partsOf<T>(all: readonly T[], size: number): T[][] {
    return Array.from({ length: Math.ceil(all.length / size) }, (_, part) => all.slice(part * size, (part + 1) * size));
}

/** Returns what the import would change. People of the list with the same suggested username get different ones. */
export async function previewImport(
    admin: AdminApi,
    people: readonly PersonLine[],
    onProgress: Progress,
): Promise<ImportPreview> {
    const lines = new Map<number, ImportLine>();
    const newGroups = new Map<string, string>();
    const lineByUser = new Map<string, ImportLine>();
    let open = [...people];
    while (open.length > 0) {
        const next: PersonLine[] = [];
        for (const part of partsOf(open, PREVIEW_PART)) {
            const body = { people: part.map(({ person }) => person), dry_run: true };
            const result = await admin.call("post", "/people/import", { body });
            for (const name of result.new_groups) newGroups.set(name.toLowerCase(), name);
            result.people.forEach((found, index) => {
                const one = part[index]!;
                const other = found.user_id === null ? undefined : lineByUser.get(found.user_id);
                if (
                    other &&
                    one.person.suggested &&
                    !isSamePerson({ ...one.person, phone: found.phone ?? one.person.phone }, other.person)
                ) {
                    next.push({ ...one, person: { ...one.person, skip: one.person.skip + 1 } });
                    return;
                }
                const line = importLine(one, found, other);
                lines.set(one.line, line);
                if (line.userId && !other) lineByUser.set(line.userId, line);
            });
            onProgress(lines.size, people.length);
        }
        open = next;
    }
    return {
        lines: people.map(({ line }) => lines.get(line)!),
        newGroups: [...newGroups.values()].sort((a, b) => a.localeCompare(b)),
    };
}

/** The same list can contain somebody twice, for example in two departments. */
function isSamePerson(one: ImportedPerson, other: ImportedPerson): boolean {
    if (one.email && other.email) return one.email.toLowerCase() === other.email.toLowerCase();
    return one.display_name === other.display_name && one.phone === other.phone && one.department === other.department;
}

function importLine(one: PersonLine, found: ServerResult, other: ImportLine | undefined): ImportLine {
    const { username, user_id: userId, effect, changes, problem } = found;
    // The server has chosen the username. If it finds the account during the import, the response to an earlier attempt
    // was lost.
    const phone = found.phone ?? one.person.phone;
    const person = { ...one.person, username: username ?? one.person.username, phone, skip: 0 };
    const line = { line: one.line, person, userId };
    if (other) return { ...line, effect: "refused", changes: [], problem: "duplicate", sameAs: other.line };
    return { ...line, effect, changes, problem, sameAs: null };
}

/** Imports all lines without a problem that change something. Returns those that the server has refused meanwhile. */
export async function importPeople(
    admin: AdminApi,
    lines: readonly ImportLine[],
    onProgress: Progress,
): Promise<ImportLine[]> {
    const changing = lines.filter(({ effect }) => effect === "created" || effect === "changed");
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

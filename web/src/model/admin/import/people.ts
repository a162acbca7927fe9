/** Converts the rows of a table to the people that the server imports. */
import { isValidUsername } from "../accounts.ts";
import { isHonorific, proposeUsername } from "../usernames.ts";
import type { Columns } from "./columns.ts";
import type { ColumnField } from "./headings.ts";
import { readLanguage } from "./languages.ts";
import { formerLongUsername, formerUsername } from "./formerUsernames.ts";
import { hashedUsername, longUsername, readName } from "./names.ts";
import { hasLeft, isDisabled, isInactive, isNotStaff } from "./status.ts";
import type { TableRow } from "./table.ts";

/** A person as `POST /people/import` expects it. */
export interface ImportedPerson {
    username: string;
    suggested: boolean;
    /** The administrator has confirmed that a matching account is this person's. */
    confirmed?: boolean;
    skip: number;
    display_name: string;
    department: string | null;
    role: string | null;
    site: string | null;
    phone: string | null;
    private_mobile?: string;
    extension?: string;
    email: string | null;
    language?: string;
    groups: string[];
}

/** Why a line is not sent to the server. */
export type LineProblem = "inactive" | "not_staff" | "no_person" | "unclear_date" | "extra_cells" | "damaged_text";

export type Alias = Pick<ImportedPerson, "username" | "display_name">;

export interface PersonLine {
    line: number;
    person: ImportedPerson;
    problem?: LineProblem;
    employeeNumber?: string;
    /** The suggested username is the one with which the person signs in to the directory. */
    hasLogin?: boolean;
    /** What the account is called if the person was imported from a list with other columns. */
    aliases?: readonly Alias[];
}

/** What people, databases and PowerShell write instead of a value. */
const NO_VALUE =
    /^([-–—.?/]+|n\/a|n\.a\.|k\. ?a\.|null|none|keine?|aucune?|nessuno?|#(n\/[ad]|nv|[a-z]+[!?])|\[\]|(system|microsoft)\.[\w.`]+(\[.*\]|collection))$/i;
const SUMMARY =
    /^(total[e:]?|summe|gesamt|anzahl)( |:|$)|^(page|seite|pagina|count|nombre|stand|erstellt|exported|generated)\b.*\d/i;

const SUM =
    /^((grand |sub-?|sous-|zwischen|gesamt)?(total[esi]?|summe|ergebnis)|gesamt|insgesamt|somme|average|durchschnitt)( |:|$)/i;

function clean(cell: string): string {
    return cell
        .normalize("NFC")
        .replace(/^="(.*)"$/, "$1")
        .replace(/[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g, "")
        .replace(/[\s\p{Cc}]+/gu, " ")
        .trim();
}

function median(numbers: number[]): number {
    return numbers.sort((a, b) => a - b)[numbers.length >> 1] ?? 0;
}

function filledCells({ cells }: TableRow): string[] {
    return cells.filter(Boolean);
}

/** `departmentRooms`: people are in the rooms of their department. */
export function readPeople(
    rows: readonly TableRow[],
    columns: Columns,
    departmentRooms: boolean,
    nowMs = Date.now(),
): PersonLine[] {
    const positions = new Map<ColumnField | null, number[]>();
    for (const [at, field] of columns.entries()) positions.set(field, [...(positions.get(field) ?? []), at]);
    const width = Math.max(columns.length, median(rows.map(({ cells }) => cells.length)));
    const usuallyFilled = median(rows.map((row) => filledCells(row).length));
    return rows.map((row) => {
        const texts = (field: ColumnField): string[] =>
            (positions.get(field) ?? []).map((at) => clean(row.cells[at] ?? "")).filter(Boolean);
        const read = readPerson(texts, departmentRooms);
        const name = read.person.display_name;
        const filled = filledCells(row);
        let problem = statusProblem(texts, nowMs);
        // A separator within a value has shifted the following ones.
        if (row.cells.length > width || row.cells.slice(columns.length).some(Boolean)) problem = "extra_cells";
        else if (filled.length <= 2 && SUMMARY.test(filled.join(" "))) problem = "no_person";
        else if (SUM.test(filled[0] ?? "") && !filled.slice(1).some((cell) => /\p{L}{4}|@/u.test(cell)))
            problem = "no_person";
        else if (SUM.test(name) && !read.person.email) problem = "no_person";
        else if (filled.length === 1 && usuallyFilled > 2 && /^\S*$|[\d:]/.test(name)) problem = "no_person";
        else if (/\ufffd|\?\p{L}|\p{L}\?|\?\?|Ã[\u00a0-\u00bf]/u.test(`${name} ${read.person.department}`))
            problem ??= "damaged_text";
        return { line: row.line, ...read, problem };
    });
}

type Texts = (field: ColumnField) => string[];

function statusProblem(texts: Texts, nowMs: number): LineProblem | undefined {
    const [date = ""] = texts("leavingDate");
    const left = hasLeft(date, nowMs);
    if (left || texts("status").some(isInactive) || texts("disabled").some(isDisabled)) return "inactive";
    const isGuest = [...texts("principalName"), ...texts("username")].some((login) => /#EXT#/i.test(login));
    if (isGuest || texts("status").some(isNotStaff)) return "not_staff";
    return left === null ? "unclear_date" : undefined;
}

function readPerson(texts: Texts, departmentRooms: boolean): Omit<PersonLine, "line"> {
    const values = (field: ColumnField): string[] => texts(field).filter((text) => !NO_VALUE.test(text));
    const value = (field: ColumnField): string => values(field)[0] ?? "";
    // "Null" is a surname.
    const part = (field: ColumnField): string => texts(field).find((text) => !/^(NULL|-+|#.*)$/.test(text)) ?? "";
    const [firstName, lastName] = [part("firstName"), part("lastName")];
    const written = part("name") || part("surnameFirst");
    const name = readName({ name: part("name"), surnameFirst: part("surnameFirst"), firstName, lastName });
    const email = values("email").map(readEmail).find(Boolean) ?? "";
    // Windows writes "DOMAIN\name", and Matrix "@name:server".
    const given = value("username")
        .toLowerCase()
        .replace(/^.*\\/, "")
        .replace(/^@([^:]*).*/, "$1");
    const username = given.includes("@") ? "" : given;
    const login = localUsername(given.includes("@") ? given : value("principalName"));
    const short = proposeUsername(name.bare) || "person";
    const former = [formerUsername(name.bare) || "person", formerLongUsername(name.bare) || hashedUsername(name.bare)];
    const aliases = [...new Set([login, localUsername(email), short, longUsername(name.bare), ...former])]
        .filter(Boolean)
        .map((one) => ({ username: one, display_name: name.shown }));
    if (written && written !== name.bare)
        aliases.push({ username: formerUsername(written) || "person", display_name: written });
    const rooms = values("rooms").flatMap((cell) => cell.split(/[;,|/]/));
    const groups = [departmentRooms ? value("department") : "", ...rooms].map((group) => group.trim());
    return {
        person: {
            username: username || aliases[0]!.username,
            suggested: username === "",
            skip: 0,
            display_name: name.shown,
            department: value("department") || null,
            role: values("role").find((role) => !isHonorific(role)) ?? null,
            site: value("site") || null,
            // Alerts need a number that receives text messages.
            phone:
                [...values("mobile"), ...values("phone"), ...values("extension")].find((number) => number !== "0") ??
                null,
            ...(value("privateMobile") && { private_mobile: value("privateMobile") }),
            extension: [...values("extension"), ...values("phone")].find((number) => /^\D*(\d\W?){2,6}$/.test(number)),
            email: email || null,
            language: readLanguage(value("language")),
            groups: [...new Set(groups.filter(Boolean))],
        },
        employeeNumber: value("employeeNumber").replace(/^0+/, ""),
        hasLogin: login !== "",
        aliases,
    };
}

/** The address in `Anna <anna@example.org>`, or the primary one of Exchange's list. The server checks it. */
function readEmail(cell: string): string {
    const found =
        /(?:^|[\s;,+])SMTP:([^\s;,]+?)(?=$|[\s;,]|\+(?:smtp|sip|x500|SPO|SIP|X500):)/.exec(cell) ??
        /[<(]([^\s<>()]+@[^\s<>()]+)[>)]$/.exec(cell);
    // Outlook exports the internal address of Exchange for colleagues.
    if (!found && /^\/o=/i.test(cell)) return "";
    return (found?.[1] ?? cell).replace(/^(mailto|smtp):|[;,]$/gi, "");
}

/** People know the first part of their address already. */
function localUsername(address: string): string {
    const known = (address.split("@")[0] ?? "").toLowerCase().replace(/\+.*$/, "");
    return isValidUsername(known) && /^[a-z0-9]/.test(known) ? known : "";
}

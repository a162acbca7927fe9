/** Converts the rows of a table to the people that the server imports. */
import { isValidUsername, proposeUsername } from "../accounts.ts";
import type { ColumnField, Columns } from "./columns.ts";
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
    email: string | null;
    groups: string[];
}

export interface PersonLine {
    line: number;
    person: ImportedPerson;
}

/** `departmentRooms`: people are in the rooms of their department. */
export function readPeople(rows: readonly TableRow[], columns: Columns, departmentRooms: boolean): PersonLine[] {
    return rows.map(({ line, cells }) => {
        const cell = (field: ColumnField): string => cells[columns.indexOf(field)]?.replace(/\s+/gu, " ").trim() ?? "";
        const name = cell("name") || [cell("firstName"), cell("lastName")].filter(Boolean).join(" ");
        const email = cell("email").replace(/^mailto:/i, "");
        const rooms = cell("rooms").split(/[;,|/]/);
        const groups = [departmentRooms ? cell("department") : "", ...rooms].map((group) => group.trim());
        const username = cell("username").toLowerCase();
        return {
            line,
            person: {
                username: username || suggestUsername(name, email),
                suggested: username === "",
                skip: 0,
                display_name: name,
                department: cell("department") || null,
                role: cell("role") || null,
                site: cell("site") || null,
                phone: cell("phone") || null,
                email: email || null,
                groups: [...new Set(groups.filter(Boolean))],
            },
        };
    });
}

/** People know the first part of their e-mail address already. */
function suggestUsername(name: string, email: string): string {
    const known = (email.split("@")[0] ?? "").toLowerCase().replace(/\+.*$/, "");
    return isValidUsername(known) && /^[a-z0-9]/.test(known) ? known : proposeUsername(name) || "person";
}

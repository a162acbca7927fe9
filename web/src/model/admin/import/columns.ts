/** Decides which column of a list of people contains what. */
import { COLUMN_FIELDS, headingKey, meaningsOf, type ColumnField, type Meaning } from "./headings.ts";

/** What each column contains; null if it is not imported. */
export type Columns = readonly (ColumnField | null)[];

const NAME_FIELDS: readonly ColumnField[] = ["name", "surnameFirst", "firstName", "lastName"];
/** All columns of these fields count. */
const CUMULATIVE: readonly ColumnField[] = ["rooms", "status", "disabled"];
/** Of columns such as "Phone 1" and "Phone 2", the first one with a value counts. */
const NUMBERED: readonly ColumnField[] = ["mobile", "phone", "email"];

/** "Name" is the part of the name that has no other column, or else the whole name. */
function readHeadings(headings: readonly string[]): (readonly Meaning[])[] {
    const meanings = headings.map(meaningsOf);
    const has = (field: ColumnField): boolean => meanings.some((all) => all.some((one) => one.field === field));
    if (has("firstName") === has("lastName")) return meanings;
    const field = has("firstName") ? "lastName" : "firstName";
    const isOpen = (at: number): boolean => /^(name|nom|nome)$/.test(headingKey(headings[at]!.split("/")[0]!));
    return meanings.map((all, at) => (all[0]?.field === "name" && isOpen(at) ? [{ field, rank: 0 }] : all));
}

/** `isFilled`: whether a column has values. Exports have many that do not. */
export function recogniseColumns(headings: readonly string[], isFilled = (_at: number) => true): Columns {
    const meanings = readHeadings(headings);
    const columns: (ColumnField | null)[] = headings.map(() => null);
    for (const field of COLUMN_FIELDS) {
        const found = meanings.flatMap((all, at) => {
            const rank = all.find((one) => one.field === field)?.rank;
            return rank !== undefined && columns[at] === null && isFilled(at) ? [{ at, rank }] : [];
        });
        found.sort((a, b) => a.rank - b.rank);
        const best = found.filter(({ rank }) => rank === found[0]!.rank);
        // The second "Name" can be a first name, or that of a superior. Only the administrator knows.
        if (best.length > 1 && NAME_FIELDS.includes(field)) continue;
        const chosen = CUMULATIVE.includes(field) ? found : NUMBERED.includes(field) ? best : best.slice(0, 1);
        for (const { at } of chosen) columns[at] = field;
    }
    return columns;
}

/** How much a row looks like headings: the number of known fields, or 0 if none of them is a name. */
export function headingScore(cells: readonly string[]): number {
    const fields = new Set(cells.flatMap((cell) => meaningsOf(cell)[0]?.field ?? []));
    return NAME_FIELDS.some((field) => fields.has(field)) ? fields.size : 0;
}

/** Known headings that several columns have, of which not all are imported. */
export function repeatedHeadings(headings: readonly string[], columns: Columns): string[] {
    const keys = headings.map((heading) => heading.toLowerCase());
    const isRepeated = (at: number): boolean => keys.indexOf(keys[at]!) !== keys.lastIndexOf(keys[at]!);
    return [...new Set(headings.filter((heading, at) => !columns[at] && isRepeated(at) && meaningsOf(heading)[0]))];
}

/** Assigns a field to a column. For most fields, no other column has it then. */
export function assignColumn(columns: Columns, at: number, field: ColumnField | null): Columns {
    const isReplaced = (other: ColumnField | null): boolean => other === field && !CUMULATIVE.includes(field!);
    return columns.map((other, index) => (index === at ? field : isReplaced(other) ? null : other));
}

/** Whether the columns contain whole names. */
export function hasName(columns: Columns): boolean {
    const has = (field: ColumnField): boolean => columns.includes(field);
    return has("name") || has("surnameFirst") || (has("firstName") && has("lastName"));
}

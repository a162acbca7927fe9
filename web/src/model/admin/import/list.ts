/** A sheet or text file as a list with headings. */
import { headingKey } from "./headings.ts";
import { headingScore, recogniseColumns, type Columns } from "./columns.ts";
import type { TableRow } from "./table.ts";

export interface StaffList {
    /** The name of the sheet; empty for a text file. */
    sheet: string;
    headings: readonly string[];
    rows: readonly TableRow[];
    /** The first value of each column; empty if it has none. */
    examples: readonly string[];
    /** As recognised. */
    columns: Columns;
}

/** `table` starts with the headings, unless it has none. */
export function toList(sheet: string, table: readonly TableRow[]): StaffList {
    const first = table[0]?.cells ?? [];
    const isPerson = headingScore(first) === 0 && first.some((cell) => /\w@\w|^\+?[\d ]{9,}$/.test(cell));
    const headings = isPerson ? first.map(() => "") : first;
    const rows = isPerson ? table : table.slice(1);
    const examples = headings.map((_, at) => rows.find(({ cells }) => cells[at])?.cells[at] ?? "");
    // "Room" is more often the number of an office than the name of a chat.
    const hasOffices = (at: number): boolean => {
        const values = /^(rooms?|rae?ume?|salles?|stanz[ae])$/.test(headingKey(headings[at]!))
            ? rows.flatMap(({ cells }) => cells[at] || [])
            : [];
        return 2 * values.filter((value) => /\d\W?\d|^\P{L}*\p{L}{0,2}\W*\d/u.test(value)).length > values.length;
    };
    return {
        sheet,
        headings,
        rows,
        examples,
        columns: recogniseColumns(headings, (at) => examples[at] !== "" && !hasOffices(at)),
    };
}

/** Reads tables that spreadsheet programs save as text. */
import { headingInGroup } from "./headings.ts";
import { headingScore } from "./columns.ts";
import { decode } from "./encoding.ts";

export interface TableRow {
    /** The number of the line in the file or of the row in the sheet, starting with 1. */
    line: number;
    cells: string[];
    /** The sheet does not show the row, for example because of a filter. */
    hidden?: boolean;
}

/** Decodes a text file. Throws if it is something else, such as a picture, a workbook of Excel 2003 or a web page. */
export function decodeText(bytes: Uint8Array): string {
    const text = decode(bytes);
    const start = text.slice(0, 1000);
    // Some exports end values with NUL.
    const isBinary = (start.match(/[^\P{Cc}\t\r\n\0]|\0{3}/gu)?.length ?? 0) > start.length / 50;
    if (isBinary || /^\s*(%PDF-|<[?!a-z]|\{|\[\s*\{)/i.test(start)) throw new Error("not a table");
    return text.replaceAll("\0", "");
}

const SEPARATORS = [";", "\t", ",", "|"] as const;

/** Titles and details of an export take fewer rows. */
const HEADING_ROWS_MAX = 30;

/** The row that looks most like headings, or else the first one. */
function findHeadings(rows: readonly TableRow[]): { at: number; score: number } {
    const scores = rows.slice(0, HEADING_ROWS_MAX).map(({ cells }) => headingScore(cells));
    const score = Math.max(0, ...scores);
    return { at: Math.max(0, scores.indexOf(score)), score };
}

/** The headings and the rows below them, without the titles above and the headings of further pages. */
export function fromHeadings(rows: readonly TableRow[]): TableRow[] {
    const { at, score } = findHeadings(rows);
    const head = rows[at];
    if (!head || score === 0) return [...rows];
    const isRepeated = ({ cells }: TableRow): boolean =>
        head.cells.every((cell, index) => cell === (cells[index] ?? ""));
    const groups = rows[at - 1]?.cells ?? [];
    const cells = head.cells.map((cell, column) => {
        const start = groups.slice(0, column + 1).findLastIndex(Boolean);
        return headingInGroup(cell, groups[start] ?? "", start === 0);
    });
    return [{ ...head, cells }, ...rows.slice(at + 1).filter((row) => !isRepeated(row))];
}

/** The separator that results in the most known headings, and then in the most columns. */
function findSeparator(text: string): string {
    const tried = SEPARATORS.map((separator) => {
        const rows = splitRows(text, separator, 1, HEADING_ROWS_MAX);
        const { at, score } = findHeadings(rows);
        return { separator, score, width: rows[at]?.cells.length ?? 0 };
    });
    return tried.sort((a, b) => b.score - a.score || b.width - a.width)[0]!.separator;
}

/** Parses lines with separators and quotes (RFC 4180), from the headings on. Empty lines are left out. */
export function parseTable(text: string): TableRow[] {
    const lines = text.replace(/\r+\n|\r/g, "\n");
    // PowerShell writes the type of its objects first, and Excel reads the separator from such a line.
    const [start = "", declared] = /^(?:"?#TYPE .*\n)?(?:"?sep=(.).*\n)?/i.exec(lines) ?? [];
    const content = lines.slice(start.length);
    return fromHeadings(splitRows(content, declared ?? findSeparator(content), start.split("\n").length));
}

function splitRows(text: string, separator: string, firstLine: number, rowsMax = Infinity): TableRow[] {
    const rows: TableRow[] = [];
    let line = firstLine;
    let row: TableRow = { line, cells: [] };
    for (let at = 0; at <= text.length && rows.length < rowsMax;) {
        const { cell, end } = quotedCell(text, at, separator) ?? plainCell(text, at, separator);
        row.cells.push(cell.trim());
        if (cell.includes("\n")) line += cell.split("\n").length - 1;
        if (text[end] !== separator) {
            // Reports also have lines of dashes.
            if (row.cells.some((one) => /[\p{L}\p{N}?]/u.test(one))) rows.push(row);
            row = { line: ++line, cells: [] };
        }
        at = end + 1;
    }
    return rows;
}

interface Cell {
    cell: string;
    /** The position of the separator or line end after it. */
    end: number;
}

function plainCell(text: string, start: number, separator: string): Cell {
    let end = start;
    while (end < text.length && text[end] !== separator && text[end] !== "\n") end++;
    return { cell: text.slice(start, end), end };
}

/** Null unless quotes enclose the whole cell, so that a stray quote does not swallow the following people. */
function quotedCell(text: string, start: number, separator: string): Cell | null {
    let open = start;
    while (text[open] === " ") open++;
    if (text[open] !== '"') return null;
    let close = text.indexOf('"', open + 1);
    while (close >= 0 && text[close + 1] === '"') close = text.indexOf('"', close + 2);
    if (close < 0) return null;
    const { cell: rest, end } = plainCell(text, close + 1, separator);
    return rest.trim() === "" ? { cell: text.slice(open + 1, close).replaceAll('""', '"'), end } : null;
}

/** Writes a table that spreadsheet programs open, with a byte order mark for the encoding. */
export function formatTable(rows: readonly (readonly string[])[], separator: string): string {
    const cell = (text: string): string => {
        // Spreadsheet programs would calculate these as formulas.
        const isFormula = /^[=+\-@\t]/.test(text) && !/^\+?[\d ()/.-]+$/.test(text);
        // And they would make a number or a date of the wards "3E1", "007" and "3-4".
        const safe = isFormula || /^(0\d+|\d+([e.,:/-]\d+)+)$/i.test(text) ? `'${text}` : text;
        return /["\r\n;,\t]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
    };
    return `\ufeff${rows.map((row) => row.map(cell).join(separator)).join("\r\n")}\r\n`;
}

/** Finds tables in text with tabs, as remote desktops and clinical systems copy it. */
import { tableText } from "./tables.ts";

/** Spreadsheets put a cell of several lines in quotation marks. */
const CELL = /(?:"(?=(?:[^"\n]|"")+\n)((?:[^"\t]|"")*)"|([^\t\n]*))([\t\n])/g;
const BULLET = /^\s*[•·▪◦\uf0b7]\t[^\t]*$/;
const HEADING = /^(\D+|\d\d?:\d\d)$/;
const TAB_WIDTHS = [8, 4];

interface Line {
    text: string;
    cells: string[];
}

const filled = ({ cells }: Line): string[] => cells.filter((cell) => cell.trim());
const hasTabs = ({ cells, text }: Line): boolean => cells.length > 1 && !BULLET.test(text);

function linesOf(text: string): Line[] {
    const lines: Line[] = [];
    let line: Line = { text: "", cells: [] };

    for (const [whole, quoted, bare = "", end] of `${text}\n`.matchAll(CELL)) {
        line.cells.push(quoted?.replaceAll('""', '"') ?? bare);
        line.text += whole;
        if (end === "\t") continue;

        lines.push(line);
        line = { text: "", cells: [] };
    }
    return lines;
}

/** Whether the line names the columns of the next one. */
function isHead(line: Line, next: Line | undefined): boolean {
    const names = line.cells.slice(1);
    const isAboveRow = !!next && hasTabs(next) && next.cells.length <= line.cells.length;
    return isAboveRow && names.every((name) => HEADING.test(name)) && new Set(names).size === names.length;
}

/** A table continues after a subheading or an empty line, because the rows below still need its head. */
function endOfTable(lines: readonly Line[], start: number): number {
    let end = start + 1;
    for (let at = end; at < lines.length && !lines[at]!.text.startsWith("| "); at++) {
        if (!hasTabs(lines[at]!)) continue;
        if (at > end && end > start + 1 && isHead(lines[at]!, lines[at + 1])) break;
        end = at + 1;
    }
    return end;
}

/** False if the tabs mostly indent. */
function hasColumns(lines: readonly Line[]): boolean {
    const rows = lines.filter(hasTabs);
    const wide = rows.filter((row) => filled(row).length > 1);
    const first = rows.find((row) => row.cells.slice(1).join("").trim());
    return rows.length > 1 && wide.length > 0 && (wide[0] === first || wide.length > rows.length - wide.length);
}

/** The filled cells by their position in an editor. */
function atTabStops(cells: readonly string[], tabWidth: number): Map<number, string> {
    const placed = new Map<number, string>();
    let stop = 0;
    for (const cell of cells) {
        if (cell.trim() || stop === 0) placed.set(stop, cell);
        stop += Math.floor(cell.length / tabWidth) + 1;
    }
    return placed;
}

/** In an editor, people type as many tabs as it takes to get below a heading. Counting those would miss the heading. */
function aligned(rows: string[][]): string[][] {
    // That is how a spreadsheet copies, also with an empty heading.
    if (rows.every((row) => row.length === rows[0]!.length)) return rows;

    const lacksHeading = (cell: string, column: number): boolean => column > 0 && cell !== "" && !rows[0]![column];
    if (!rows.some((row) => row.some(lacksHeading))) return rows;

    for (const tabWidth of TAB_WIDTHS) {
        const placed = rows.map((row) => atTabStops(row, tabWidth));
        const head = placed[0]!;
        if (placed.every((row) => [...row.keys()].every((stop) => head.has(stop))))
            return placed.map((row) => [...head.keys()].map((stop) => row.get(stop) ?? ""));
    }
    return rows;
}

/** Returns null if the text has no table. The lines around tables stay as they are. */
export function withTablesOfTabs(text: string): string | null {
    if (!text.includes("\t") || /^```/m.test(text)) return null;

    const lines = linesOf(text);
    let result = "";
    let hasTable = false;

    for (let start = 0; start < lines.length;) {
        const part = lines.slice(start, hasTabs(lines[start]!) ? endOfTable(lines, start) : start + 1);
        start += part.length;

        if (hasColumns(part)) {
            const rows = aligned(part.map(({ cells }) => cells));
            result += `${tableText(rows.map((row) => row.map((cell) => ({ text: cell }))))}\n`;
            hasTable = true;
        } else result += part.map((line) => line.text).join("");
    }

    return hasTable ? result.trimEnd() : null;
}

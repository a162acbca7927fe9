/** Reads the sheets of an Excel workbook (.xlsx). */
import { strFromU8, strToU8, unzipSync, zipSync } from "fflate";
import { formatValue, readXlsx, type Sheet as XlsxSheet } from "hucre";
import { meaningsOf } from "../../model/admin/import/headings.ts";
import { fromHeadings, type TableRow } from "../../model/admin/import/table.ts";

/** A larger workbook is neither a list of people nor a roster. */
const XML_BYTES_MAX = 200 << 20;
const CELLS_MAX = 10_000_000;

export class WorkbookError extends Error {}
export class WorkbookTooLarge extends WorkbookError {}

export interface Sheet {
    name: string;
    rows: TableRow[];
}

export function isWorkbook(bytes: Uint8Array): boolean {
    return bytes[0] === 0x50 && bytes[1] === 0x4b;
}

/** Excel 2003 and workbooks with a password or a protecting label use this container. */
export function isOldOrProtected(bytes: Uint8Array): boolean {
    return [0xd0, 0xcf, 0x11, 0xe0].every((byte, at) => bytes[at] === byte);
}

/** The library would show phonetic hints as text, and take memory for cells that have only a colour. */
const WITHOUT_TEXT = /<((?:\w+:)?rPh)\b[\s\S]{0,2000}?<\/\1>|<(?:\w+:)?c r="[A-Z]{3}\d+"[^<>]*\/>/g;

/** Empty rows often have a height or a colour, down to the end of the sheet. Only numbered ones can be removed. */
const EMPTY_ROW =
    /<(?:\w+:)?row(?=[^<>]* r="\d{4,}")[^<>]*(?:\/>|(?<!\/)>(?:<(?:\w+:)?c [^<>]*\/>){0,1000}<\/(?:\w+:)?row>)/g;

/** The library would read a cell without a value as the first of the shared texts. */
const EMPTY_TEXT_TYPE = / t="s"(?=[^<>]{0,200}(?:\/>|>\s*<\/))/g;

/** The number of cells in the rectangle around all cells of a sheet. */
function areaOf(xml: string): number {
    let [width, height] = [0, xml.match(/<(\w+:)?row\b/g)?.length ?? 0];
    for (const [, letters, line] of xml.matchAll(/\sr=["']([A-Z]{1,3})(\d+)["']/g)) {
        width = Math.max(
            width,
            [...letters!].reduce((sum, letter) => 26 * sum + letter.charCodeAt(0) - 64, 0),
        );
        height = Math.max(height, Number(line));
    }
    return width * height;
}

/** Returns the archive without pictures and compression. The library's own limits are too high for a browser. */
function withinLimits(bytes: Uint8Array): Uint8Array {
    let [bytesLeft, cellsLeft] = [XML_BYTES_MAX, CELLS_MAX];
    const files = unzipSync(bytes, {
        filter: ({ name, size, originalSize }) => {
            if (!/\.(xml|rels)$/i.test(name) || /(drawings|charts|pivot\w+|externalLinks)\//.test(name)) return false;
            bytesLeft -= Math.max(size, originalSize);
            if (bytesLeft < 0) throw new WorkbookTooLarge("the workbook is too large");
            return true;
        },
    });
    const parts = Object.entries(files).map(([name, content]) => {
        const xml = strFromU8(content).replace(WITHOUT_TEXT, "").replace(EMPTY_ROW, "").replace(EMPTY_TEXT_TYPE, "");
        if (xml.includes("sheetData")) cellsLeft -= areaOf(xml);
        if (cellsLeft < 0) throw new WorkbookTooLarge("the workbook has too many cells");
        return [name.replaceAll("\\", "/"), strToU8(xml)];
    });
    return zipSync({ "[Content_Types].xml": strToU8("<Types/>"), ...Object.fromEntries(parts) }, { level: 0 });
}

async function visibleSheets(bytes: Uint8Array): Promise<XlsxSheet[]> {
    const { sheets } = await readXlsx(withinLimits(bytes), { readStyles: true });
    if (sheets.length === 0) throw new WorkbookError("the workbook has no sheet");
    return sheets.filter((sheet) => !sheet.hidden && !sheet.veryHidden);
}

/** Dates are written as in ISO 8601, because their formats depend on the computer's region. */
function textOf(value: unknown, format = ""): string {
    if (value instanceof Date) {
        const [day = "", time = ""] = new Date(value.getTime() + 30_000).toJSON()?.slice(0, 16).split("T") ?? [];
        if (day < "1905" && !/[dy]/i.test(format.replace(/\[.*?\]/g, ""))) return time;
        return time === "00:00" && !/h/i.test(format) ? day : `${day} ${time}`;
    }
    if (typeof value === "boolean") return value ? "TRUE" : "FALSE";
    // A format such as `000 000 00 00` has the start of a phone number that the value lacks.
    if (typeof value === "number" && /[0#]/.test(format) && !/E[+-]/.test(format)) return formatValue(value, format);
    return String(value ?? "");
}

/** A merged cell applies to each of its rows. `across`: also to each of its columns. */
function rowsOf(sheet: XlsxSheet, across: boolean): TableRow[] {
    const grid = sheet.rows.map((row, y) =>
        row.map((value, x) => textOf(value, sheet.cells?.get(`${y},${x}`)?.style?.numFmt).trim()),
    );
    let cellsLeft = CELLS_MAX;
    for (const { startRow, endRow, startCol, endCol } of sheet.merges ?? []) {
        if (!across && startCol !== endCol) continue;
        const [text, rows] = [grid[startRow]?.[startCol] ?? "", grid.slice(startRow, endRow + 1)];
        cellsLeft -= rows.length * (1 + Math.abs(endCol - startCol));
        if (cellsLeft < 0) throw new WorkbookTooLarge("the sheet has too many merged cells");
        for (const row of rows) if (row.some(Boolean)) row.fill(text, startCol, endCol + 1);
    }
    const width = grid.reduce((most, cells) => Math.max(most, cells.findLastIndex(Boolean) + 1), 0);
    return grid.map((cells, y) => ({
        line: y + 1,
        cells: cells.slice(0, width),
        ...(sheet.rowDefs?.get(y)?.hidden && { hidden: true }),
    }));
}

/** Returns the sheets that Excel shows as lists of people, from their headings on. */
export async function readWorkbook(bytes: Uint8Array): Promise<Sheet[]> {
    return (await visibleSheets(bytes)).map((sheet) => {
        const rows = fromHeadings(rowsOf(sheet, false).filter(({ cells }) => cells.some(Boolean)));
        // A hidden column can still say who has left, but colleagues must not see its numbers.
        for (const [at, heading] of rows[0]?.cells.entries() ?? []) {
            const isContact = meaningsOf(heading).some(({ field }) => ["mobile", "phone", "email"].includes(field));
            if (isContact && sheet.columns?.[at]?.hidden) for (const row of rows.slice(1)) row.cells[at] = "";
        }
        return { name: sheet.name, rows };
    });
}

/** Returns all rows of the sheets that Excel shows, including empty ones. */
export async function readGrids(bytes: Uint8Array): Promise<Sheet[]> {
    return (await visibleSheets(bytes)).map((sheet) => ({ name: sheet.name, rows: rowsOf(sheet, true) }));
}

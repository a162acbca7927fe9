/** Reads tables that spreadsheet programs save as text. */

export interface TableRow {
    /** The number of the line in the file or of the row in the sheet, starting with 1. */
    line: number;
    cells: string[];
}

/**
 * Decodes a text file. Excel writes UTF-16 with a byte order mark ("Unicode text"), UTF-8, or the code page of Windows.
 * Throws if the file is binary, such as a picture or a workbook of Excel 2003.
 */
export function decodeText(bytes: Uint8Array): string {
    const text = decode(bytes);
    if (text.includes("\0") || text.startsWith("%PDF-")) throw new Error("not a text file");
    return text;
}

function decode(bytes: Uint8Array): string {
    const [first, second] = bytes;
    if (first === 0xff && second === 0xfe) return new TextDecoder("utf-16le").decode(bytes);
    if (first === 0xfe && second === 0xff) return new TextDecoder("utf-16be").decode(bytes);
    try {
        return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    } catch {
        return new TextDecoder("windows-1252").decode(bytes);
    }
}

const SEPARATORS = [";", "\t", ","] as const;

/** The separator that occurs most often in the first line, outside of quotes. */
function findSeparator(text: string): string {
    const line = /^(?:"(?:[^"]|"")*"|[^"\r\n])*/.exec(text)?.[0].replace(/"(?:[^"]|"")*"/g, "") ?? "";
    const count = (separator: string): number => line.split(separator).length;
    return SEPARATORS.reduce((best, one) => (count(one) > count(best) ? one : best));
}

/** Parses lines with separators and quotes (RFC 4180). Empty lines are left out. */
export function parseTable(text: string): TableRow[] {
    // Excel reads the separator from such a line.
    const declared = /^sep=(.)\r?\n/i.exec(text);
    const content = declared ? text.slice(declared[0].length) : text;
    const separator = declared?.[1] ?? findSeparator(content);
    const rows: TableRow[] = [];
    let line = declared ? 2 : 1;
    let row: TableRow = { line, cells: [] };
    let cell = "";
    let quoted = false;
    const endCell = (): void => {
        row.cells.push(cell.trim());
        cell = "";
    };
    const endRow = (): void => {
        endCell();
        if (row.cells.some((one) => one !== "")) rows.push(row);
        row = { line, cells: [] };
    };
    for (let at = 0; at < content.length; at++) {
        const char = content[at]!;
        if (char === "\n") line++;
        if (quoted) {
            if (char !== '"') cell += char;
            else if (content[at + 1] === '"') {
                cell += char;
                at++;
            } else quoted = false;
        } else if (char === '"' && cell.trim() === "") {
            cell = "";
            quoted = true;
        } else if (char === separator) endCell();
        else if (char === "\n") endRow();
        else if (char !== "\r") cell += char;
    }
    endRow();
    return rows;
}

/** Writes a table that spreadsheet programs open, with a byte order mark for the encoding. */
export function formatTable(rows: readonly (readonly string[])[], separator: string): string {
    const cell = (text: string): string => {
        // Spreadsheet programs would calculate these as formulas.
        const safe = /^[=+\-@\t]/.test(text) && !/^\+?[\d ()/.-]+$/.test(text) ? `'${text}` : text;
        return /["\r\n;,\t]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
    };
    return `\ufeff${rows.map((row) => row.map(cell).join(separator)).join("\r\n")}\r\n`;
}

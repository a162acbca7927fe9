/** Writes tables in the composer's notation. */
import { JOINS_ABOVE, JOINS_LEFT } from "../../timeline/mergedCells.ts";

const PADDING_MAX = 20;
const CELLS_MAX = 100_000;

export interface Cell {
    text: string;
    columns?: number;
    rows?: number;
}

function escaped(text: string): string {
    const line = text
        .trim()
        .replaceAll("|", "\\|")
        .replace(/\s*\n\s*/g, " ↵ ");
    return line === JOINS_LEFT || line === JOINS_ABOVE ? `\`${line}\`` : line;
}

export function tableText(cells: readonly (readonly Cell[])[]): string {
    const grid = cells.map((): string[] => []);
    for (const [top, row] of cells.entries()) {
        let left = 0;
        for (const { text, columns = 1, rows = 1 } of row) {
            while (grid[top]![left] !== undefined) left++;
            if ((left + columns) * grid.length > CELLS_MAX) throw new RangeError("the table is too large");
            for (const [down, line] of grid.slice(top, top + rows).entries())
                for (let right = 0; right < columns; right++)
                    line[left + right] = down ? JOINS_ABOVE : right ? JOINS_LEFT : escaped(text);
        }
    }
    const widths = Array.from({ length: Math.max(...grid.map((row) => row.length)) }, (_, column) =>
        Math.min(PADDING_MAX, Math.max(3, ...grid.map((row) => row[column]?.length ?? 0))),
    );
    grid.splice(
        1,
        0,
        widths.map((width) => "-".repeat(width)),
    );
    return grid
        .map((row) => `| ${widths.map((width, column) => (row[column] ?? "").padEnd(width)).join(" | ")} |`)
        .join("\n");
}

/** Cells between tabs, as remote desktops and clinical systems copy them. Null for indented or uneven lines. */
export function tableOfTabs(plain: string): string | null {
    const rows: Cell[][] = [[]];
    for (const [, quoted, bare = "", end] of `${plain.replace(/\n+$/, "")}\n`.matchAll(
        /(?:"(?=(?:[^"\n]|"")*\n)((?:[^"\t]|"")*)"|([^\t\n]*))([\t\n])/g,
    )) {
        rows.at(-1)!.push({ text: quoted?.replaceAll('""', '"') ?? bare });
        if (end === "\n") rows.push([]);
    }
    rows.pop();
    const hasColumns = rows.filter((row) => row.filter(({ text }) => text.trim()).length > 1).length > 1;
    return hasColumns && rows.every((row) => row.length <= rows[0]!.length) ? tableText(rows) : null;
}

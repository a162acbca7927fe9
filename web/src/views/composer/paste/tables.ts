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
        .replaceAll("\t", " ")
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

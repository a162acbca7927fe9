/**
 * Matrix has no merged cells, and other clients would shift the columns. So every row has all its cells: `<<` continues
 * the one to the left, and `^^` the one above.
 */
export const JOINS_LEFT = "<<";
export const JOINS_ABOVE = "^^";

/** Marks that form no rectangle stay visible. */
export function mergeCells(table: HTMLTableElement): void {
    if (table.children.length > 1 || table.querySelector("[colspan], [rowspan]")) return;
    const rows = [...table.rows].map((row) => [...row.cells]);
    const is = (cell: Element | undefined, mark: string): boolean =>
        cell?.textContent === mark && !cell.firstElementChild;
    for (const [top, row] of rows.entries())
        for (const [left, cell] of row.entries()) {
            if (is(cell, JOINS_LEFT) || is(cell, JOINS_ABOVE)) continue;
            let right = left + 1;
            for (; is(row[right], JOINS_LEFT); cell.colSpan++) row[right++]!.remove();
            for (let next = top + 1; ; cell.rowSpan++) {
                const below = rows[next++]?.slice(left, right).filter((one) => is(one, JOINS_ABOVE));
                if (below?.length !== right - left) break;
                for (const one of below) one.remove();
            }
        }
}

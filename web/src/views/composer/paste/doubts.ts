/** Notices tables of which the clipboard has too little to say where each cell stood. */

const hasText = (element: Element): boolean => element.textContent.trim() !== "";
const widthOf = (row: HTMLTableRowElement): number => [...row.cells].reduce((sum, cell) => sum + cell.colSpan, 0);

/** A selection that starts within a row lacks its first cells. */
function startsWithinRow({ rows: [first, second] }: HTMLTableElement): boolean {
    return !!first && !!second && widthOf(first) < widthOf(second);
}

/** Browsers leave out a grid that surrounds the selection. Its empty cells are the only trace. */
function isLooseEmptyCell(element: Element): boolean {
    const isAlike = (other: Element | null): other is Element =>
        other?.localName === element.localName && other.className === element.className;
    const next = element.nextElementSibling;

    return (
        isAlike(element.previousElementSibling) && isAlike(next) && hasText(next) && !element.closest("table, p, pre")
    );
}

export function hasUncertainColumns(body: HTMLElement): boolean {
    return (
        [...body.querySelectorAll("table")].some(startsWithinRow) ||
        [...body.querySelectorAll("div:empty, span:empty")].some(isLooseEmptyCell)
    );
}

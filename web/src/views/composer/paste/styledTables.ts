/** Rewrites what only looks like a table as a real one. As lines, its empty cells would vanish and the others move up. */
import { isBox, isHidden, isStruck } from "./layout.ts";
import { STYLE, styleOf } from "./markup.ts";
import type { PlainText } from "./plainText.ts";

const COLUMNS_MAX = 100;
const ROW_CLASS = /(^|[-_ ])(row|tr)($| )/i;
/** An entry of a list with fewer parts stays one. */
const LIST_COLUMNS_MIN = 3;

const roleOf = (element: Element): string => element.getAttribute("role") ?? "";
const isTable = (element: Element): boolean =>
    /table$/.test(styleOf(element, "display")) || /table|grid$/.test(roleOf(element));
const isStatedRow = (element: Element): boolean =>
    styleOf(element, "display") === "table-row" || roleOf(element) === "row";
const isCell = (element: Element): boolean =>
    styleOf(element, "display") === "table-cell" || /cell|header/.test(roleOf(element));
const isText = (node: Node): boolean => node instanceof Text && node.data.trim() !== "";

/** The visible children in the order of the screen. Empty if there is text between them. */
function partsOf(element: Element): Element[] {
    const nodes = [...element.childNodes].flatMap((node) => {
        const isWrapper = node instanceof Element && styleOf(node, "display") === "contents" && !isHidden(node);
        return isWrapper && !isStruck(node) ? [...node.childNodes] : node;
    });
    if (nodes.some(isText)) return [];

    const parts = nodes.filter((node) => node instanceof Element).filter((part) => !isHidden(part));
    parts.sort((one, other) => Number(styleOf(one, "order")) - Number(styleOf(other, "order")));
    return styleOf(element, "flex-direction") === "row-reverse" ? parts.reverse() : parts;
}

/** Zero if the element is no grid, or the number depends on the screen. */
function gridColumns(element: Element): number {
    const template = styleOf(element, "grid-template-columns");
    if (/auto-fi|var\(/.test(template) || styleOf(element, "grid-auto-flow").includes("column")) return 0;

    const tracks = template
        .replace(/\[[^[\]]*\]/g, " ")
        .replace(/(minmax|calc|fit-content)\([^()]*\)/g, "auto")
        .replace(/repeat\(\s*(\d\d?)\s*,([^()]*)\)/g, (_all, count, track) => ` ${track} `.repeat(Number(count)));
    return Math.min(COLUMNS_MAX, tracks.match(/\S+/g)?.length ?? 0);
}

function isRow(element: Element, plain: PlainText): boolean {
    const parts = partsOf(element);
    if (parts.length === 0 || element.matches("ol") || element.querySelector("table")) return false;
    if (isStatedRow(element) || parts.every(isCell)) return true;
    if (parts.length < (element.localName === "li" ? LIST_COLUMNS_MIN : 2) || element.matches("ol > li")) return false;

    const display = styleOf(element, "display");
    if (display.endsWith("grid")) return gridColumns(element) >= parts.length;
    if (display.endsWith("flex"))
        return !/column/.test(styleOf(element, "flex-direction") + styleOf(element, "flex-flow"));
    if (display === "contents") return false;

    const hasBlocks = parts.every((part) => part.matches("div, p"));
    return parts.every(isBox) || ROW_CLASS.test(element.className) || (hasBlocks && plain.hasRow(element.textContent));
}

/** The first column of a cell, counted from zero, if it names one; and the number of its columns. */
function placeOf(cell: Element, columns: number): { start: number | null; span: number } {
    const [first = "", last = ""] = styleOf(cell, "grid-column").split("/");
    const from = styleOf(cell, "grid-column-start") || first || cell.getAttribute("aria-colindex");
    const to = styleOf(cell, "grid-column-end") || last;

    const start = Number(from) > 0 ? Math.min(Number(from), columns) - 1 : null;
    const end = Number(to) < 0 ? columns + 1 + Number(to) : Number(to) - 1;
    const span = /span (\d+)/.exec(`${from} ${to}`)?.[1] ?? cell.getAttribute("aria-colspan") ?? end - (start ?? end);
    return { start, span: Math.min(columns, Math.max(1, Number(span) || 1)) };
}

/** Moves the children of `source` into new rows. */
function addRows(table: HTMLTableElement, source: Element): void {
    const columns = gridColumns(source) > 1 ? gridColumns(source) : COLUMNS_MAX;
    let row: HTMLTableRowElement | undefined;
    let column = 0;

    for (const part of partsOf(source)) {
        const { start, span } = placeOf(part, columns);
        if (!row || (start === null ? column + span > columns : start < column)) {
            row = table.appendChild(table.ownerDocument.createElement("tr"));
            row.setAttribute(STYLE, isStruck(source) ? "text-decoration:line-through" : "");
            column = 0;
        }
        for (; column < (start ?? 0); column++) row.insertCell();

        const cell = row.insertCell();
        cell.colSpan = span;
        cell.append(part);
        column += span;
    }
}

function replaceByTable(sources: readonly Element[]): void {
    const table = sources[0]!.ownerDocument.createElement("table");
    sources[0]!.before(table);

    for (const source of sources) {
        addRows(table, source);
        source.remove();
    }
}

/** A grid of several rows, whose cells follow each other. */
function isGridOfCells(element: Element): boolean {
    const columns = gridColumns(element);
    if (columns < 2 || element.matches("ol") || element.querySelector("table")) return false;

    const parts = partsOf(element);
    const isIrregular = (part: Element): boolean =>
        styleOf(part, "display") === "contents" ||
        ["grid-area", "grid-row", "grid-row-start", "grid-row-end"].some((property) => styleOf(part, property));
    return parts.length > columns && !parts.some(isIrregular);
}

/** The row that an element is, or the rows of a group, such as the head of a table. */
function rowsIn(element: Element, plain: PlainText): Element[] {
    const parts = partsOf(element);
    const isGroup = parts.length > 0 && !isTable(element) && !isStruck(element) && !element.matches("ol > li");

    if (isRow(element, plain)) return [element];
    return isGroup && parts.every((part) => isRow(part, plain)) ? parts : [];
}

/** Rows of different lengths only belong together if the page says where their cells are. */
function continues(previous: Element, row: Element): boolean {
    if (isStatedRow(previous) && isStatedRow(row)) return true;
    if (partsOf(row).every((part) => isCell(part) || styleOf(part, "width"))) return true;

    // A selection can end within its last row.
    const isCutOff = !row.nextElementSibling && row.className === previous.className;
    if (isCutOff && partsOf(row).length < partsOf(previous).length) return true;

    return (gridColumns(previous) || partsOf(previous).length) === (gridColumns(row) || partsOf(row).length);
}

export function rewriteStyledTables(parent: Element, plain: PlainText): void {
    const groups: Element[][] = [];
    let open: Element[] = [];

    for (const node of [...parent.childNodes]) {
        if (isText(node)) open = [];
        if (!(node instanceof Element) || isHidden(node) || node.matches("hr, br")) continue;

        const isGrid = isGridOfCells(node);
        const rows = isGrid ? [node] : node.localName === "table" ? [] : rowsIn(node, plain);
        if (rows.length === 0) {
            open = [];
            if (node.localName !== "table") rewriteStyledTables(node, plain);
        }

        for (const row of rows) {
            if (open.length === 0 || !continues(open.at(-1)!, row)) {
                open = [];
                groups.push(open);
            }
            open.push(row);
        }
    }

    for (const rows of groups) {
        if (rows.length > 1 || isGridOfCells(rows[0]!)) replaceByTable(rows);
        else rewriteStyledTables(rows[0]!, plain);
    }
}

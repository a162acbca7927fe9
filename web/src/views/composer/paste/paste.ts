/** Converts the clipboard to the composer's notation. */
import { TABLE_RULE } from "../../../model/markdown.ts";
import { hasUncertainColumns } from "./doubts.ts";
import { EDGE, withGaps } from "./gaps.ts";
import { hasGap, isBlock, isHidden, isStruck } from "./layout.ts";
import { parseMarkup, styleOf } from "./markup.ts";
import { PlainText } from "./plainText.ts";
import { shifted } from "../../../model/plainText.ts";
import { inFont, lineOf, type Run } from "./runs.ts";
import { rewriteStyledTables } from "./styledTables.ts";
import { tableText, type Cell } from "./tables.ts";
import { withTablesOfTabs } from "./tabs.ts";

export { standsForFiles } from "./files.ts";

const ROMAN = ["", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"];

/** What an element passes on to its children. */
interface Look {
    mark: Run["mark"];
    font: string;
    keepsSpaces: boolean;
    depth: number;
}

function bulletOf(item: Element): string {
    const list = item.parentElement;
    if (list?.localName !== "ol") return "•";
    const items = [...list.children].filter((one) => one.localName === "li");
    const step = list.hasAttribute("reversed") ? -1 : 1;
    let number = Number(list.getAttribute("start") ?? (step < 0 ? items.length : 1)) - step;
    for (const one of items.slice(0, items.indexOf(item) + 1))
        number = Number(one.getAttribute("value") ?? number + step);
    const type = (number > 0 && number <= 26 && list.getAttribute("type")) || "1";
    const letters = /i/i.test(type) ? "x".repeat(number / 10) + ROMAN[number % 10] : (number + 9).toString(36);
    return `${/^[ai]$/.test(type) ? letters : /^[AI]$/.test(type) ? letters.toUpperCase() : number}.`;
}

class Converter {
    /** The plain text would have lost something. */
    isRich = false;
    /** The plain text would say something else, such as 109 for 10⁹. */
    changesMeaning = false;
    /** All text that was converted. */
    converted = "";
    /** What the plain text may have in addition: hidden cells, and other forms of signs. */
    leftOut = "";
    #lines: string[] = [];
    #runs: Run[] = [];
    #bullet = "";

    constructor(
        private readonly plain: PlainText,
        private readonly isExcel: boolean,
    ) {}

    textOf(nodes: Iterable<Node>, look: Look): string {
        const outer = [this.#lines, this.#runs, this.#bullet] as const;
        [this.#lines, this.#runs, this.#bullet] = [[], [], ""];
        for (const node of nodes) this.#add(node, look);
        this.#endLine();
        const text = this.#lines.join("\n").replace(/^\n+/, "").trimEnd();
        [this.#lines, this.#runs, this.#bullet] = outer;
        return text;
    }

    #endLine(evenIfEmpty = false): void {
        for (const { text, source } of this.#runs) {
            this.converted += source ?? "";
            if (text !== source) this.leftOut += text;
        }

        for (const runs of withGaps(this.#runs, this.plain)) {
            const line = lineOf(runs);
            if (line) this.#addLine(line);
            else if (evenIfEmpty || runs.some(({ text }) => text.includes("\u00a0"))) this.#lines.push("");
        }
        this.#runs = [];
    }

    #addLine(line: string): void {
        const text = this.#bullet ? line.replace(/^\t+/, "") : line;
        // Before a number, a hyphen would be a minus.
        const bullet = this.#bullet === "• " && /^[*_~]*\p{L}/u.test(text) ? "- " : this.#bullet;
        this.#lines.push(bullet + text);

        // Further lines of the entry are indented.
        this.#bullet = " ".repeat(bullet.length);
    }

    /** Excel also hides the end of a text that is wider than its column. */
    #isHidden(element: Element): boolean {
        return isHidden(element) && !(this.isExcel && element.localName === "span");
    }

    #lookOf(element: Element, outer: Look): Look {
        const tag = element.localName;
        const style = (property: string): string => styleOf(element, property);
        const isBold = style("font-weight") ? /bold|[6-9]00/.test(style("font-weight")) : /^(b|strong|h\d)$/.test(tag);
        const isItalic = /^(i|em)$/.test(tag) || style("font-style") === "italic";
        const spaces = style("white-space") || style("white-space-collapse");
        this.changesMeaning ||= isStruck(element);

        return {
            mark: isStruck(element) ? "~~" : outer.mark || (isBold ? "**" : isItalic ? "_" : ""),
            font: style("font-family") || element.getAttribute("face") || outer.font,
            keepsSpaces: outer.keepsSpaces || /^(pre|textarea)$/.test(tag) || /^(pre|break-spaces)/.test(spaces),
            depth: outer.depth + Number(tag === "ul" || tag === "ol"),
        };
    }

    #addText(data: string, { mark, font, keepsSpaces }: Look): void {
        const lines = keepsSpaces ? data.replaceAll(" ", "\u00a0").split("\n") : [data.replace(/[\t\r\n]/g, " ")];

        for (const [index, line] of lines.entries()) {
            if (index > 0) this.#endLine(true);
            for (const [source] of line.matchAll(/\s+|\S+/g)) {
                const text = inFont(source, font);
                this.changesMeaning ||= text !== source;
                this.#runs.push({ text, source, mark: source.includes("\t") ? "" : mark });
            }
        }
    }

    #add(node: Node, outer: Look): void {
        if (node instanceof Text) return this.#addText(node.data, outer);
        if (!(node instanceof Element) || this.#isHidden(node)) return;
        const tag = node.localName;
        const look = this.#lookOf(node, outer);
        if (tag === "br") return this.#endLine(true);

        this.#addEdge(node, "left");
        if (tag === "li") this.#setBullet(bulletOf(node), look.depth);

        if (!this.#addWhole(node, look)) for (const child of node.childNodes) this.#add(child, look);
        if (tag === "a") this.#addAddress(node, look);

        this.#addEdge(node, "right");
        if (tag === "li" || (isBlock(node) && look.depth === 0 && !node.closest("li"))) this.#bullet = "";
    }

    #addEdge(element: Element, side: "left" | "right"): void {
        if (isBlock(element)) this.#endLine();
        else if (hasGap(element, side)) this.#runs.push(EDGE);
    }

    #setBullet(bullet: string, depth: number): void {
        this.#bullet = `${"    ".repeat(Math.max(0, depth - 1))}${bullet} `;
        this.isRich = true;
    }

    /** Returns false if the element is no more than its children. */
    #addWhole(element: Element, look: Look): boolean {
        const position = `${element.localName} ${styleOf(element, "vertical-align")}`;
        const add = (text: string): void => void this.#runs.push({ text, mark: look.mark });
        if (element instanceof HTMLTableElement) return this.#addTable(element, look);
        if (element instanceof HTMLImageElement) add(`[${element.alt || "🖼"}]`);
        else if (element instanceof HTMLSelectElement) add(element.selectedOptions[0]?.text ?? "");
        else if (element instanceof HTMLInputElement) {
            if (/checkbox|radio/.test(element.type)) add(element.checked ? "☑" : "☐");
            else if (!/hidden|password/.test(element.type)) add(element.value);
        } else if (styleOf(element, "mso-list") === "ignore") {
            // Word writes lists as paragraphs, each with its own number or sign.
            const level = /level(\d)/.exec(styleOf(element.closest("p") ?? element, "mso-list"))?.[1];
            this.leftOut += element.textContent;
            this.#setBullet(element.textContent.trim().replace(/^\D?$/, "•"), Number(level ?? 1));
        } else if (/\b(sup|super|sub)\b/.test(position) && !element.querySelector("sup, sub")) {
            this.#addShifted(element, look, position.includes("sup"));
        } else return false;
        return true;
    }

    #addShifted(element: Element, look: Look, isRaised: boolean): void {
        const inner = new Converter(new PlainText(""), this.isExcel);
        const signs = inner.textOf(element.childNodes, { ...look, mark: "" }).replace(/\*\*|_/g, "");
        const text = element.textContent.replace(/\s+/g, " ").replace(/\S(.*\S)?/, () => shifted(signs, isRaised));

        this.#runs.push({ text, source: inner.converted, mark: look.mark });
        this.changesMeaning = true;
    }

    #addAddress(link: Element, { mark }: Look): void {
        const address = link.getAttribute("href")?.trim().replaceAll(" ", "%20") ?? "";
        const bare = (text: string): string => text.trim().replace(/^(https?:\/\/|mailto:|tel:)|\/$/gi, "");
        if (!/^(https?|mailto|tel|ftp|file|smb):/i.test(address) || bare(address) === bare(link.textContent)) return;
        this.#runs.push({ text: ` (${address})`, mark });
        this.isRich = true;
    }

    #addTable(table: HTMLTableElement, look: Look): boolean {
        const rows = [...table.rows];
        // E-mails use tables for their layout.
        const isLayout = table.getAttribute("role") === "presentation" && table.querySelector("table");
        if (isLayout || rows.every((row) => row.cells.length < 2)) return false;
        const shown = rows.map((row) => !this.#isHidden(row));
        const cellsOf = (row: HTMLTableRowElement, top: number): Cell[] =>
            [...row.cells]
                .filter((cell) => !this.#isHidden(cell))
                .flatMap((cell): Cell[] => {
                    const text = this.textOf([cell], this.#lookOf(row, look));
                    // Excel also spans the empty cells into which a long text reaches.
                    if (styleOf(cell, "mso-ignore") === "colspan")
                        return Array.from({ length: cell.colSpan }, (_, column) => ({ text: column ? "" : text }));
                    return [
                        {
                            text,
                            columns: cell.colSpan,
                            rows: shown.slice(top, top + (cell.rowSpan || rows.length)).filter(Boolean).length,
                        },
                    ];
                });

        for (const part of table.querySelectorAll("tr, td, th")) if (isHidden(part)) this.leftOut += part.textContent;
        if (this.#bullet.trim()) this.#addLine("");
        if (table.caption) this.#add(table.caption, look);
        this.#lines.push(tableText(rows.flatMap((row, top) => (shown[top] ? [cellsOf(row, top)] : []))), "");
        this.isRich = true;
        return true;
    }
}

/** Returns null if the plain text is as good. `onDoubt` is called if the result may differ from the original. */
export function convertClipboard(html: string, plain: string, onDoubt?: () => void): string | null {
    const { body } = parseMarkup(html);
    const plainText = new PlainText(plain);
    rewriteStyledTables(body, plainText);

    const converter = new Converter(plainText, html.includes("office:excel"));
    const text = converter.textOf([body], { mark: "", font: "", keepsSpaces: false, depth: 0 });

    const isComplete = !plainText.hasMoreThan(converter.converted, converter.leftOut);
    const losesColumns = TABLE_RULE.test(text) && !plain.includes("\t");
    const isNeeded = plain === "" || converter.changesMeaning || plainText.joinsWords || losesColumns;
    if ((isNeeded && !isComplete) || plainText.mayJoinNumbers || hasUncertainColumns(body)) onDoubt?.();

    if (isNeeded || (converter.isRich && isComplete)) return withTablesOfTabs(text) ?? text;
    return withTablesOfTabs(plain);
}

/** A table needs lines of its own. */
export function fitInto(before: string, text: string): string {
    return (/[^\n]$/.test(before) && text.startsWith("| ") ? "\n" : "") + text + (text.endsWith(" |") ? "\n" : "");
}

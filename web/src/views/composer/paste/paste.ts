/** Converts the clipboard to the composer's notation. */
import { parseMarkup, type Markup } from "./markup.ts";
import { inFont, lineOf, shifted, type Run } from "./runs.ts";
import { tableOfTabs, tableText, type Cell } from "./tables.ts";

/** `comment` is the hidden note of a cell of LibreOffice. */
const UNSEEN = /^(script|style|title|template|noscript|xml|svg|iframe|object|comment)$/;
const BLOCK =
    /^(p|div|h[1-6]|li|ul|ol|dl|dt|dd|pre|hr|blockquote|section|article|header|footer|address|figure|figcaption|summary|center|table|caption|tr|td|th)$/;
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
    #lines: string[] = [];
    #runs: Run[] = [];
    #bullet = "";

    constructor(
        private readonly markup: Markup,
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
        const line = lineOf(this.#runs);
        // Before a number, a hyphen would be a minus.
        const bullet = this.#bullet === "• " && /^[*_~]*\p{L}/u.test(line) ? "- " : this.#bullet;
        if (line) this.#lines.push(bullet + line);
        else if (evenIfEmpty || this.#runs.some(({ text }) => text.includes("\u00a0"))) this.#lines.push("");
        if (line) this.#bullet = "";
        this.#runs = [];
    }

    /** Excel also hides the end of a text that is wider than its column. */
    #isHidden(element: Element): boolean {
        if (UNSEEN.test(element.localName) || element.hasAttribute("hidden")) return true;
        return this.markup.style(element, "display") === "none" && !(this.isExcel && element.localName === "span");
    }

    #lookOf(element: Element, outer: Look): Look {
        const [tag, style] = [element.localName, (property: string) => this.markup.style(element, property)];
        const decoration = style("text-decoration") + style("text-decoration-line");
        const isStruck =
            /^(s|strike|del)$/.test(tag) ||
            decoration.includes("line-through") ||
            /single|double/.test(style("text-line-through"));
        const isBold = style("font-weight") ? /bold|[6-9]00/.test(style("font-weight")) : /^(b|strong|h\d)$/.test(tag);
        const isItalic = /^(i|em)$/.test(tag) || style("font-style") === "italic";
        this.isRich ||= isStruck;
        return {
            mark: isStruck ? "~~" : outer.mark || (isBold ? "**" : isItalic ? "_" : ""),
            font: style("font-family") || element.getAttribute("face") || outer.font,
            keepsSpaces: outer.keepsSpaces || tag === "pre" || style("white-space").startsWith("pre"),
            depth: outer.depth + Number(tag === "ul" || tag === "ol"),
        };
    }

    #addText(data: string, { mark, font, keepsSpaces }: Look): void {
        const text = inFont(data, font);
        this.isRich ||= text !== data;
        const lines = keepsSpaces ? text.replaceAll(" ", "\u00a0").split("\n") : [text.replace(/[\t\r\n]/g, " ")];
        for (const [index, line] of lines.entries()) {
            if (index > 0) this.#endLine(true);
            this.#runs.push({ text: line, mark });
        }
    }

    #add(node: Node, outer: Look): void {
        if (node instanceof Text) return this.#addText(node.data, outer);
        if (!(node instanceof Element) || this.#isHidden(node)) return;
        const [tag, look] = [node.localName, this.#lookOf(node, outer)];
        if (tag === "br") return this.#endLine(true);
        if (BLOCK.test(tag)) this.#endLine();
        if (tag === "li") this.#setBullet(bulletOf(node), look.depth);
        if (!this.#addWhole(node, look)) for (const child of node.childNodes) this.#add(child, look);
        if (tag === "a") this.#addAddress(node, look);
        if (BLOCK.test(tag)) this.#endLine();
        if (tag === "li") this.#bullet = "";
    }

    #setBullet(bullet: string, depth: number): void {
        this.#bullet = `${"    ".repeat(Math.max(0, depth - 1))}${bullet} `;
        this.isRich = true;
    }

    /** Returns false if the element is no more than its children. */
    #addWhole(element: Element, look: Look): boolean {
        const { style } = this.markup;
        const position = `${element.localName} ${style(element, "vertical-align")}`;
        const add = (text: string): void => void this.#runs.push({ text, mark: look.mark });
        if (element instanceof HTMLTableElement) return this.#addTable(element, look);
        if (element instanceof HTMLImageElement) add(`[${element.alt || "🖼"}]`);
        else if (element instanceof HTMLSelectElement) add(element.selectedOptions[0]?.text ?? "");
        else if (element instanceof HTMLInputElement) {
            if (/checkbox|radio/.test(element.type)) add(element.checked ? "☑" : "☐");
            else if (!/hidden|password/.test(element.type)) add(element.value);
        } else if (style(element, "mso-list") === "ignore") {
            // Word writes lists as paragraphs, each with its own number or sign.
            const level = /level(\d)/.exec(style(element.closest("p") ?? element, "mso-list"))?.[1];
            this.#setBullet(element.textContent.trim().replace(/^\D?$/, "•"), Number(level ?? 1));
        } else if (/\b(sup|super|sub)\b/.test(position) && !element.querySelector("sup, sub")) {
            const text = this.textOf(element.childNodes, { ...look, mark: "" }).replace(/\*\*|_/g, "");
            add(
                element.textContent
                    .replace(/\s+/g, " ")
                    .replace(/\S(.*\S)?/, () => shifted(text, position.includes("sup"))),
            );
            this.isRich = true;
        } else return false;
        return true;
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
                    if (this.markup.style(cell, "mso-ignore") === "colspan")
                        return Array.from({ length: cell.colSpan }, (_, column) => ({ text: column ? "" : text }));
                    return [
                        {
                            text,
                            columns: cell.colSpan,
                            rows: shown.slice(top, top + (cell.rowSpan || rows.length)).filter(Boolean).length,
                        },
                    ];
                });
        if (table.caption) this.#add(table.caption, look);
        this.#lines.push(tableText(rows.flatMap((row, top) => (shown[top] ? [cellsOf(row, top)] : []))), "");
        this.isRich = true;
        return true;
    }
}

/** Null if the plain text says the same. */
export function convertClipboard(html: string, plain: string): string | null {
    const markup = parseMarkup(html);
    const converter = new Converter(markup, html.includes("office:excel"));
    const text = converter.textOf([markup.body], { mark: "", font: "", keepsSpaces: false, depth: 0 });
    return converter.isRich || plain === "" ? text : tableOfTabs(plain);
}

/** A table needs lines of its own. */
export function fitInto(before: string, text: string): string {
    return (/[^\n]$/.test(before) && text.startsWith("| ") ? "\n" : "") + text + (text.endsWith(" |") ? "\n" : "");
}

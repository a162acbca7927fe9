/**
 * Converts typed text to Matrix content: `body` is the text itself, and HTML is only added if formatting is clearly
 * intended.
 *
 * Two rules have priority: every character remains visible, and anything that could be an amount, a date, a path or a
 * comparison is not formatting. Therefore `*bold*`, `_italic_`, `~struck~` (and `**bold**`, `~~struck~~`) only work
 * around whole words on one line, `> ` and `- ` only before words, and the numbers of lists remain part of the text.
 * Pure.
 */

/** A part of the text that becomes a link, for example a mention. */
export interface Link {
    from: number;
    to: number;
    href: string;
}

export interface FormattedText {
    body: string;
    html: string | null;
}

interface Source {
    text: string;
    /** Parts without formatting, by their start: links, and URLs (no `href`). */
    whole: ReadonlyMap<number, { to: number; href?: string }>;
    formatted: boolean;
}

/** A list of schemes, because a general pattern would be slow for long words. */
const ADDRESS = /(?:(?:https?|ftps?|sftp|file|smb|ssh|matrix):\/\/|www\.|mailto:|matrix:)\S+/gi;
const ADDRESS_END = /[*_~.,;:!?)\]}"'»”“’]+$/;
/** Some people type a grave accent for an apostrophe, so none within a word begins code. */
const CODE = /```[\s\S]*?```|(?<![\p{L}\p{N}])`[^`\n]+`/gu;
const LETTER = /\p{L}/u;
const LETTER_OR_DIGIT = /[\p{L}\p{M}\p{N}]/u;
/** Characters that may precede an opening mark, besides whitespace. */
const BEFORE = "([{\"'«„“‘‚¿¡–—";
/** Characters that may follow a closing mark, besides whitespace. */
const AFTER = ".,;:!?)]}\"'»”“’‘…–—";
/** The first and last character between marks. `*.log*` and `*-5 °C*` are not formatting. */
const FIRST = /^[\p{L}\p{M}\p{N}\p{Extended_Pictographic}"'«„“‘‚(@#¿¡*_~`]/u;
const LAST = /[\p{L}\p{M}\p{N}\p{Extended_Pictographic}.,;:!?…"'»”“’‘)%€$°*_~`]$/u;
const TAGS: Readonly<Record<string, string>> = { "*": "strong", "**": "strong", _: "em", "~": "del", "~~": "del" };
/** Lines of quotes and lists begin with a word, possibly in quotation marks. */
const WORD = /^["'«„“‘‚(@*_~`]*[\p{L}\p{Extended_Pictographic}]/u;

/** With `always`, plain text gets HTML as well. */
export function formatMarkdown(text: string, links: readonly Link[] = [], always = false): FormattedText {
    const whole = new Map<number, { to: number; href?: string }>();
    for (const found of text.matchAll(ADDRESS))
        whole.set(found.index, { to: found.index + found[0].replace(ADDRESS_END, "").length });
    for (const { from, to, href } of links) whole.set(from, { to, href });
    const source: Source = { text, whole, formatted: links.length > 0 };
    const html = blocks(source);
    return { body: text, html: source.formatted || always ? html : null };
}

/** The positions of URLs and code. */
export function literalParts(text: string): { from: number; to: number }[] {
    const found = [...text.matchAll(ADDRESS), ...text.matchAll(CODE)];
    return found.map(({ 0: part, index }) => ({ from: index, to: index + part.length }));
}

interface Line {
    from: number;
    to: number;
}

function linesOf(text: string): Line[] {
    const lines: Line[] = [];
    for (let from = 0; from <= text.length;) {
        const end = text.indexOf("\n", from);
        const to = end === -1 ? text.length : end;
        lines.push({ from, to });
        from = to + 1;
    }
    return lines;
}

function blocks(source: Source): string {
    const lines = linesOf(source.text);
    const parts: string[] = [];
    let plain: string[] = [];
    const close = (last: boolean): void => {
        // Blocks have their own margin.
        while (plain.length > 0 && plain.at(-1) === "" && !last) plain.pop();
        while (plain.length > 0 && plain[0] === "" && parts.length > 0) plain.shift();
        if (plain.length > 0) parts.push(plain.join("<br>"));
        plain = [];
    };
    for (let at = 0; at < lines.length;) {
        const { html, next } =
            codeBlock(source, lines, at) ?? table(source, lines, at) ?? markedLines(source, lines, at);
        if (html === null) plain.push(...lines.slice(at, next).map(({ from, to }) => inline(source, from, to, "")));
        else {
            close(false);
            parts.push(html);
            source.formatted = true;
        }
        at = next;
    }
    close(true);
    if (parts.length <= 1) return parts[0] ?? "";
    return parts.map((part) => (/^<(pre|blockquote|ul|table)>/.test(part) ? part : `<p>${part}</p>`)).join("");
}

interface Block {
    /** Null if the lines are not a block. */
    html: string | null;
    /** The line after the block. */
    next: number;
}

/** A code block: the opening ``` begins a line, and the closing one ends a line. Text after the opening one belongs to the code. */
function codeBlock({ text }: Source, lines: readonly Line[], at: number): Block | null {
    const { from } = lines[at]!;
    if (!text.startsWith("```", from)) return null;
    const end = text.indexOf("```", from + 3);
    if (end === -1) return null;
    const code = text.slice(from + 3, end);
    let next = at;
    while (lines[next]!.to < end) next += 1;
    if (code.trim() === "" || text[end + 3] === "`" || text.slice(end + 3, lines[next]!.to).trim() !== "") return null;
    return {
        html: `<pre><code>${escapeHtml(code.replace(/^[^\S\n]*\n/, "").replace(/\n$/, ""))}</code></pre>`,
        next: next + 1,
    };
}

/** The second line of a table. */
export const TABLE_RULE = /^\|(?: ?:?-{3,}:? ?\|)+ *$/m;

/**
 * Rows between bars, with a rule below the first. In a cell, `\|` is a bar and `↵` a new line. A row with another number
 * of cells ends the table, because its columns are uncertain.
 */
function table(source: Source, lines: readonly Line[], at: number): Block | null {
    const textOf = (index: number): string =>
        lines[index] ? source.text.slice(lines[index].from, lines[index].to) : "";
    if (!TABLE_RULE.test(textOf(at + 1))) return null;
    const row = (index: number, tag: string): string => {
        const line = textOf(index).trimEnd();
        const bars = [...line.matchAll(/\\?\|/g)].filter(([bar]) => bar === "|").map((bar) => bar.index);
        if (bars[0] !== 0 || bars.at(-1) !== line.length - 1 || bars.length !== textOf(at + 1).split("|").length - 1)
            return "";
        const cells = bars.slice(1).map((end, column) => {
            const cell = line.slice(bars[column]! + 1, end).trimStart();
            const from = lines[index]!.from + end - cell.length;
            const html = inline(source, from, from + cell.trimEnd().length, "");
            return `<${tag}>${html.replaceAll("\\|", "|").replaceAll(" ↵ ", "<br>")}</${tag}>`;
        });
        return `<tr>${cells.join("")}</tr>`;
    };
    const rows = [row(at, "th")];
    while (rows.at(-1)) rows.push(row(at + 1 + rows.length, "td"));
    return rows[0] ? { html: `<table>${rows.join("")}</table>`, next: at + rows.length } : null;
}

/**
 * Consecutive lines with the same mark are a quote or a list if each continues with a word: "> 100" and "- 5 °C" remain
 * unchanged. A single item is not a list, and a single word after `>` may be a limit ("> Norm").
 */
function markedLines(source: Source, lines: readonly Line[], at: number): Block {
    const { text } = source;
    const mark = ["> ", "- ", "* "].find((one) => text.startsWith(one, lines[at]!.from));
    if (!mark) return { html: null, next: at + 1 };
    let next = at;
    while (next < lines.length && text.startsWith(mark, lines[next]!.from)) next += 1;
    const found = lines.slice(at, next).map(({ from, to }) => ({ from: from + mark.length, to }));
    const worded = found.every(({ from, to }) => WORD.test(text.slice(from, Math.min(to, from + 20))));
    const enough = found.length > 1 || (mark === "> " && /\S\s+\S/.test(text.slice(found[0]!.from, found[0]!.to)));
    if (!worded || !enough) return { html: null, next };
    const items = found.map(({ from, to }) => inline(source, from, to, ""));
    return {
        html:
            mark === "> "
                ? `<blockquote>${items.join("<br>")}</blockquote>`
                : `<ul>${items.map((item) => `<li>${item}</li>`).join("")}</ul>`,
        next,
    };
}

/** Formats a line or the text between two marks. `open` contains the surrounding marks. */
function inline(source: Source, from: number, to: number, open: string): string {
    const { text, whole } = source;
    let html = "";
    let plain = from;
    for (let at = from; at < to;) {
        const part = whole.get(at);
        const found = part && part.to <= to ? null : markedText(source, at, from, to, open);
        if (part?.href && part.to <= to) {
            html += `${withSpaces(text.slice(plain, at))}<a href="${escapeHtml(part.href)}">${escapeHtml(text.slice(at, part.to))}</a>`;
            plain = at = part.to;
        } else if (part && part.to <= to) at = Math.max(part.to, at + 1);
        else if (found) {
            source.formatted = true;
            html += withSpaces(text.slice(plain, at)) + found.html;
            plain = at = found.next;
        } else at += runLength(text, at, to);
    }
    return html + withSpaces(text.slice(plain, to));
}

/** The number of equal characters from this position. */
function runLength(text: string, at: number, to: number): number {
    let end = at + 1;
    if (!"*_~`".includes(text[at]!)) return 1;
    while (end < to && text[end] === text[at]) end += 1;
    return end - at;
}

/** The text between the mark at this position and the closing one. Null if it is not formatting. */
function markedText(
    source: Source,
    at: number,
    from: number,
    to: number,
    open: string,
): { html: string; next: number } | null {
    const { text } = source;
    const sign = text[at]!;
    if (!"*_~`".includes(sign) || open.includes(sign)) return null;
    const mark = text.slice(at, at + runLength(text, at, to));
    if (!(mark === "`" || mark in TAGS) || !(at === from || isBlank(text[at - 1]) || BEFORE.includes(text[at - 1]!)))
        return null;
    const first = at + mark.length;
    const end = closingMark(source, first, to, mark);
    const inner = text.slice(first, end);
    if (end === -1 || inner.trim() === "" || !(end + mark.length === to || isAfter(text, end + mark.length)))
        return null;
    if (mark === "`") return { html: `<code>${escapeHtml(inner)}</code>`, next: end + 1 };
    if (inner !== inner.trim() || !(mark.length === 2 ? LETTER_OR_DIGIT : LETTER).test(inner)) return null;
    // "~5 mg" means about 5 mg.
    if (
        mark.length === 1 &&
        !(FIRST.test(inner.slice(0, 2)) && LAST.test(inner.slice(-2)) && !(mark === "~" && /^\p{N}/u.test(inner)))
    )
        return null;
    return {
        html: `<${TAGS[mark]}>${inline(source, first, end, open + sign)}</${TAGS[mark]}>`,
        next: end + mark.length,
    };
}

/** The next mark that is not within a word, as in 3*500 and snake_case. */
function closingMark({ text, whole }: Source, from: number, to: number, mark: string): number {
    for (let at = from; at < to;) {
        const length = runLength(text, at, to);
        const part = mark === "`" ? undefined : whole.get(at);
        if (part && part.to > at) at = part.to;
        else if (text[at] === mark[0] && length === mark.length && !(inWord(text[at - 1]) && inWord(text[at + length])))
            return at;
        else at += length;
    }
    return -1;
}

const isBlank = (sign: string | undefined): boolean => sign === undefined || /\s/.test(sign);
const inWord = (sign: string | undefined): boolean => sign !== undefined && LETTER_OR_DIGIT.test(sign);

/** Returns true if a closing mark can be followed by this character. In "_init_.py" the word continues. */
function isAfter(text: string, at: number): boolean {
    return isBlank(text[at]) || (AFTER.includes(text[at]!) && !(".,:;".includes(text[at]!) && inWord(text[at + 1])));
}

export function escapeHtml(text: string): string {
    return text.replace(/&/g, "&amp;").replace(/</g, "&lt;").replace(/>/g, "&gt;").replace(/"/g, "&quot;");
}

/** Preserves whitespace, so that columns remain aligned. */
function withSpaces(text: string): string {
    return escapeHtml(text)
        .replace(/\t/g, "    ")
        .replace(/ (?= )/g, "&nbsp;");
}

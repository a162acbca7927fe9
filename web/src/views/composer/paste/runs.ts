/** Writes styled text in the composer's notation, which also reads well as plain text. */
import { formatMarkdown } from "../../../model/markdown.ts";
import { crossedOut, translation } from "../../../model/plainText.ts";

export interface Run {
    text: string;
    mark: "" | "~~" | "**" | "_";
    /** The text in the HTML, unless the conversion has added this run. */
    source?: string;
}

const SYMBOL = translation(
    "abcdefghiklmnopqrstuwxyzDFGLPQSWXY£³´¸¹»¬\u00ad®¯¥·",
    "αβχδεφγηικλμνοπθρστυωξψζΔΦΓΛΠΘΣΩΞΨ≤≥×÷≠≈←↑→↓∞•",
);
const WINGDINGS = translation("ßàáâçèéêûüýþ¨oJL§", "←→↑↓←→↑↓✗✓☒☑☐☐☺☹•");

/** Whether the two would be read as one number if nothing stood between them. */
export function formNumber(left: Run | undefined, right: Run): boolean {
    return left?.mark === right.mark && /\d$/.test(left.text) && /^\d/.test(right.text);
}

/** In the font Symbol, "mg" is micrograms. Word also writes such signs from U+F000 on. */
export function inFont(text: string, font: string): string {
    const signs = /^["']?symbol\b/i.test(font) ? SYMBOL : /^["']?wingdings(?! \d)/i.test(font) ? WINGDINGS : null;
    if (!signs) return text;
    const plain = text.replace(/[\uf020-\uf0ff]/g, (sign) => String.fromCharCode(sign.charCodeAt(0) - 0xf000));
    return [...plain].map((sign) => signs.get(sign) ?? sign).join("");
}

/** Marks only work around whole words. Elsewhere emphasis is dropped, and each struck character gets its own stroke. */
export function lineOf(runs: readonly Run[]): string {
    const joined: Run[] = [];
    for (const run of runs) {
        const last = joined.at(-1);
        if (last?.mark === run.mark) last.text += run.text;
        else if (run.text) joined.push({ ...run });
    }
    let line = "";
    for (const [at, { text, mark }] of joined.entries()) {
        const marked = text.replace(/\S(.*\S)?/, (words) => mark + words + mark);
        const next = joined[at + 1];
        const after = next?.mark && /^\S/.test(next.text) ? "x" : (next?.text.slice(0, 2) ?? "");
        const html = mark && formatMarkdown(line.slice(-1) + marked + after).html;
        if (html && !html.includes(mark)) line += marked;
        else line += mark === "~~" ? crossedOut(text) : text;
    }
    return line.replace(/ +/g, " ").replace(/^ /, "").replaceAll("\u00a0", " ").trimEnd();
}

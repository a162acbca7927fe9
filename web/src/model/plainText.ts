/**
 * A message as text, for the places that cannot show HTML: previews, quotes, notifications and search results.
 *
 * The `body` of a message may lack formatting that changes its meaning. If the HTML has any, the text is taken from the
 * HTML, and the formatting becomes part of each character, so that it survives cutting and copying: "1̶0̶ 5 mg", "10⁶".
 * The service worker has no DOM, so the tags are read here. The result is only ever used as text. Pure.
 */
import { cleanName, shorten } from "./names.ts";

export type Effect = "del" | "sup" | "sub";

const STROKE = "\u0336";
const SPOILER = "▒▒▒";
/** The largest event. */
const HTML_MAX = 65_536;
/** Deeper elements are ignored, unless they add an effect. */
const DEPTH_MAX = 100;

/** Maps each character of `from` to the one at the same place in `to`. */
export const translation = (from: string, to: string): Map<string, string> =>
    new Map([...from].map((sign, at) => [sign, [...to][at]!]));

const RAISED = translation("0123456789+-−–=()adehinorst®™*† ", "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁻⁼⁽⁾ᵃᵈᵉʰⁱⁿᵒʳˢᵗ®™*† ");
const LOWERED = translation("0123456789+-−=() ", "₀₁₂₃₄₅₆₇₈₉₊₋₋₌₍₎ ");

/** Raised or lowered text. */
export function shifted(text: string, isRaised: boolean): string {
    const signs = [...text].map((sign) => (isRaised ? RAISED : LOWERED).get(sign));
    return signs.every(Boolean) ? signs.join("") : `${isRaised ? "^" : "_"}(${text})`;
}

/** Gives each character a stroke of its own. */
export function crossedOut(text: string): string {
    return text.replaceAll(STROKE, "").replace(/\S/gu, `$&${STROKE}`);
}

const STYLES: readonly [Effect, RegExp][] = [
    ["del", /text-decoration(-line)?\s*:[^;]{0,100}line-through/i],
    ["sup", /(vertical-align|font-variant-position)\s*:\s*super/i],
    ["sub", /(vertical-align|font-variant-position)\s*:\s*sub/i],
];

/** What a `style` attribute does to the meaning of a text. */
export function effectsOfStyle(style: string): Effect[] {
    return STYLES.flatMap(([effect, pattern]) => (pattern.test(style) ? [effect] : []));
}

const TAG_EFFECTS = new Map<string, Effect | "omitted">([
    ["del", "del"],
    ["s", "del"],
    ["strike", "del"],
    ["sup", "sup"],
    ["sub", "sub"],
    ["mx-reply", "omitted"],
    ["script", "omitted"],
    ["style", "omitted"],
]);
const MEANINGFUL = /<(del|s|strike|sup|sub)[\s/>]|data-mx-spoiler|line-through|vertical-align|font-variant-position/i;
/** A comment, a tag with its name and attributes, or text. */
const TOKEN = /<!--.*?(?:-->|$)|<(\/?)([a-z][\w-]*)(?![\w-])((?:[^<>"']|"[^"]*"|'[^']*')*)>|[^<]+|</gis;
const ATTRIBUTE = /([^\s=/]+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S*)))?/g;
const BLOCK = /^(p|div|br|hr|li|ul|ol|tr|table|caption|pre|blockquote|h[1-6]|details|summary)$/;
const VOID = /^(br|hr|img|wbr|col)$/;

/** Other names remain as they are written. */
const ENTITIES = new Map(
    Object.entries({
        ...{ amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: " ", ndash: "–", mdash: "—", minus: "−" },
        ...{ micro: "µ", mu: "μ", deg: "°", plusmn: "±", times: "×", le: "≤", ge: "≥", frac12: "½", frac14: "¼" },
    }),
);
const CODE_POINT_MAX = 0x10ffff;

function decodeEntities(text: string): string {
    return text.replace(/&(?:#(\d+|x[\da-f]+)|(\w+));/gi, (all, number?: string, name?: string) => {
        if (name) return ENTITIES.get(name) ?? all;
        const code = Number(`0${number}`);
        return code <= CODE_POINT_MAX ? String.fromCodePoint(code) : all;
    });
}

function attributesOf(source: string): Map<string, string> {
    const found = [...source.matchAll(ATTRIBUTE)];
    return new Map(found.map(([, name, ...values]) => [name!.toLowerCase(), decodeEntities(values.join(""))]));
}

interface OpenElement {
    name: string;
    /** Its own, and those of the elements around it. */
    effects: ReadonlySet<Effect | "omitted">;
    /** In a numbered list, the number of the next item. */
    number?: number;
}

class TextWriter {
    text = "";
    readonly #open: OpenElement[] = [{ name: "", effects: new Set() }];

    write(text: string): void {
        const { effects } = this.#open.at(-1)!;
        if (effects.has("omitted")) return;

        const placed = effects.has("sup") || effects.has("sub") ? shifted(text, effects.has("sup")) : text;
        this.text += effects.has("del") ? crossedOut(placed) : placed;
    }

    get keepsLines(): boolean {
        return this.#open.some(({ name }) => name === "pre");
    }

    start(name: string, attributes: Map<string, string>): void {
        const parent = this.#open.at(-1)!;
        if (BLOCK.test(name)) this.text += "\n";
        if (name === "td" || name === "th") this.write("| ");
        if (name === "li") this.write(parent.number === undefined ? "- " : `${parent.number++}. `);
        if (name === "img") this.write(attributes.get("alt") ?? "");
        if (VOID.test(name)) return;

        const effects = new Set([...parent.effects, ...effectsOfStyle(attributes.get("style") ?? "")]);
        const own = TAG_EFFECTS.get(name);
        if (own) effects.add(own);
        if (attributes.has("data-mx-spoiler")) {
            this.write(SPOILER);
            effects.add("omitted");
        }

        const number = name === "ol" ? Number.parseInt(attributes.get("start") ?? "1", 10) || 0 : undefined;
        if (this.#open.length < DEPTH_MAX || effects.size > parent.effects.size)
            this.#open.push({ name, effects, number });
    }

    end(name: string): void {
        const at = this.#open.findLastIndex((element) => element.name === name);
        if (at > 0) this.#open.length = at;

        if (BLOCK.test(name)) this.text += "\n";
        if (name === "td" || name === "th") this.text += " ";
    }
}

function textOfHtml(html: string): string {
    const writer = new TextWriter();
    for (const [token, slash, name, attributes = ""] of html.slice(0, HTML_MAX).matchAll(TOKEN)) {
        if (slash) writer.end(name!.toLowerCase());
        else if (name) writer.start(name.toLowerCase(), attributesOf(attributes));
        else if (!token.startsWith("<!--"))
            writer.write(decodeEntities(writer.keepsLines ? token : token.replace(/\s+/g, " ")));
    }

    const lines = writer.text.split("\n").map((line) => line.trim());
    return lines.filter(Boolean).join("\n");
}

/** Whether the `body` of a message with this HTML could be misread, or reveal a spoiler. */
export function hasMeaningfulMarkup(html: unknown): html is string {
    return typeof html === "string" && MEANINGFUL.test(html);
}

/** The lines of a message, with what is crossed out, raised and lowered, and without its spoilers. */
export function plainText(body: string, html: unknown): string {
    return (hasMeaningfulMarkup(html) && textOfHtml(html)) || body;
}

export const RIGHT_TO_LEFT = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/**
 * Joins lines, and shortens them to `most` characters. Each keeps its own direction: after a line in Hebrew, "1 - 0 - 2"
 * would be reversed. `cleanName` would undo that.
 */
export function joinedLines(text: string, most: number): string {
    if (!text.includes("\n") || !RIGHT_TO_LEFT.test(text)) return cleanName(text, "", most);

    const lines = text.split("\n", most).map((line) => cleanName(line, "", most));
    const kept = shorten(lines.filter(Boolean).join("\n"), most).split("\n");
    return kept.map((line) => `\u2068${line}\u2069`).join(" ↵ ");
}

/** Reads HTML from the clipboard into a document that runs and loads nothing, and finds the styles of its elements. */

/** The page's policy applies to parsed documents too, and would drop the attribute `style`. */
export const STYLE = "data-style";
const RULES_MAX = 10_000;
const ID_WEIGHT = 100;

const styles = new WeakMap<Element, Map<string, string>>();

/** The element's own value, in lowercase. */
export function styleOf(element: Element, property: string): string {
    const known = styles.get(element) ?? parseDeclarations(element.getAttribute(STYLE) ?? "");
    styles.set(element, known);
    return known.get(property) ?? "";
}

function parseDeclarations(text: string): Map<string, string> {
    const all = text.toLowerCase().split(";");
    const important = all.filter((declaration) => declaration.includes("!important"));

    return new Map(
        [...all, ...important].map((declaration) => {
            const [name = "", value = ""] = declaration.split(/[:!]/);
            return [name.trim(), value.trim()];
        }),
    );
}

/** The strongest rule comes first. Rules with a condition, such as those for printing, are left out. */
function rulesOf(sheet: string): { selector: string; declarations: string }[] {
    const rules = [];
    let depth = 0;
    for (const part of sheet.replace(/<!--|-->|\/\*[\s\S]*?\*\//g, "").split("}")) {
        const [selectors = "", ...blocks] = part.split("{");
        if (depth === 0 && blocks.length === 1)
            for (const selector of selectors.split(/[,;]/)) rules.push({ selector, declarations: blocks.join("") });
        depth = Math.max(0, depth + blocks.length - 1);
    }

    const weight = (selector: string): number =>
        selector.split("#").length * ID_WEIGHT + selector.split(/[.[:]/).length;
    return rules.sort((one, other) => weight(one.selector) - weight(other.selector)).reverse();
}

function matching(page: Document, selector: string): Iterable<Element> {
    try {
        return page.querySelectorAll(selector);
    } catch {
        // Office programs have rules of their own, such as `@list`.
        return [];
    }
}

export function parseMarkup(html: string): Document {
    let sheets = "";
    const inert = html
        .replace(/<style\b[^>]*>([\s\S]*?)<\/style>/gi, (_whole, sheet: string) => {
            sheets += sheet;
            return "";
        })
        .replace(/<[a-z][^<>]*>/gi, (tag) =>
            tag.replace(/\s(style|on\w+)\s*=/gi, " data-$1=").replace(/^<base/i, "<meta"),
        );

    const lacksTable = /<t[rd]\b/i.test(inert) && !/<table\b/i.test(inert);
    const page = new DOMParser().parseFromString(lacksTable ? `<table>${inert}` : inert, "text/html");

    const rules = rulesOf(sheets).filter(({ selector }) => !selector.includes("@"));
    if (rules.length > RULES_MAX) throw new RangeError("the clipboard has too many styles");
    for (const { selector, declarations } of rules)
        for (const element of matching(page, selector))
            element.setAttribute(STYLE, `${declarations};${element.getAttribute(STYLE) ?? ""}`);

    return page;
}

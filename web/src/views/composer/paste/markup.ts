/** Reads HTML from the clipboard into a document that runs and loads nothing, and finds the styles of its elements. */

export interface Markup {
    body: HTMLElement;
    /** The element's own value, in lowercase: from its attribute, its classes or its tag. */
    style(element: Element, property: string): string;
}

export function parseMarkup(html: string): Markup {
    const rules = new Map<string, string>();
    const readSheet = (_whole: string, sheet: string): string => {
        for (const rule of sheet.replace(/<!--|-->|\/\*[\s\S]*?\*\//g, "").split("}")) {
            const [selectors = "", declarations] = rule.split("{");
            for (const selector of selectors.split(",").map((one) => one.trim()))
                rules.set(selector, `${rules.get(selector) ?? ""};${declarations}`);
        }
        return "";
    };
    // The page's policy applies to parsed documents too, and would drop their styles and report their handlers.
    const inert = html
        .replace(/<style\b[^>]*>([\s\S]*?)<\/style>/gi, readSheet)
        .replace(/<[a-z][^<>]*>/gi, (tag) =>
            tag.replace(/\s(style|on\w+)\s*=/gi, " data-$1=").replace(/^<base/i, "<meta"),
        );
    const lacksTable = /<t[rd]\b/i.test(inert) && !/<table\b/i.test(inert);
    const { body } = new DOMParser().parseFromString(lacksTable ? `<table>${inert}` : inert, "text/html");
    const style: Markup["style"] = (element, property) => {
        const tag = element.localName;
        const selectors = [tag, ...[...element.classList].flatMap((name) => [`.${name}`, `${tag}.${name}`])];
        const all = [...selectors.map((selector) => rules.get(selector)), element.getAttribute("data-style")];
        const declarations = all
            .join(";")
            .toLowerCase()
            .split(";")
            .map((one) => one.split(":"));
        return declarations.findLast(([name]) => name?.trim() === property)?.[1]?.trim() ?? "";
    };
    return { body, style };
}

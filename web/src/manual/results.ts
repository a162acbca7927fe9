/** Shows the results of a search. */
import { element, link, parse } from "./elements.ts";
import { search, type Section } from "./search.ts";
import type { Manual, ManualPage } from "./types.ts";

/** Read at the first search. */
let sections: Section[] | undefined;

function sectionsOf({ title, html }: ManualPage): Section[] {
    const found: Section[] = [];
    for (const { id, tagName, textContent } of parse(html)) {
        const text = (textContent ?? "").replace(/\s+/g, " ");
        const last = found.at(-1);
        if (/^H\d$/.test(tagName)) found.push({ id, page: title, heading: text, text: "" });
        else if (last) last.text += `${text} `;
    }
    return found;
}

/** Equally good results keep the order of the contents, in which the usual tasks come first. */
function readSections({ pages, chapters }: Manual): Section[] {
    const listed = chapters.flatMap(({ groups }) => groups).flatMap((group) => group.pages);
    const ordered = listed.flatMap((name) => pages.filter((page) => page.name === name));
    return [...new Set([...ordered, ...pages])].flatMap(sectionsOf);
}

export function results(manual: Manual, query: string): HTMLUListElement {
    sections ??= readSections(manual);

    const items = search(sections, query).map(({ id, page, heading, text }) => {
        // The address ends with the page and the anchor.
        const chapter = manual.chapters.find(({ folder }) => folder === id.split("/").slice(1, -2).join("/"));
        const label = page === heading ? page : `${page}: ${heading}`;
        return element("li", element("small", chapter?.title ?? ""), link(id, label), element("p", text));
    });
    return Object.assign(element("ul", ...items), { className: "results" });
}

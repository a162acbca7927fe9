/** The ways through the manual: its contents, the path to a page, and the headings of a long page. */
import { element, link, list } from "./elements.ts";
import type { Manual } from "./types.ts";

/** A page with fewer sections needs no outline. */
const OUTLINE_HEADINGS_MIN = 7;

/** Lists all chapters. Only that of the current page is open. */
export function contents({ pages, chapters }: Manual, current: string): HTMLElement[] {
    const entry = (name: string, label?: string): HTMLElement[] => {
        const page = pages.find((one) => one.name === name);
        if (!page) return [];

        const created = link(`/${name}`, label ?? page.title);
        if (name === current) created.setAttribute("aria-current", "page");
        return [created];
    };

    return chapters.map(({ folder, title, groups }) => {
        const chapter = element("details", element("summary", title), ...entry(`${folder}/index`, "Overview"));
        for (const group of groups) {
            if (group.title) chapter.append(element("p", group.title));
            chapter.append(list(group.pages.flatMap((name) => entry(name))));
        }

        chapter.open = chapter.querySelector("[aria-current]") !== null;
        return chapter;
    });
}

/** Links to the indexes above a page. */
export function breadcrumbs({ pages }: Manual, current: string): HTMLElement {
    const parts = current.split("/");
    const indexes = parts
        .map((_, depth) => [...parts.slice(0, depth), "index"].join("/"))
        .flatMap((index) => pages.filter(({ name }) => name === index && name !== current));

    const links = indexes.map(({ name, title }) => link(`/${name}`, title));
    return Object.assign(list(links), { className: "breadcrumbs" });
}

/** Puts a list of the sections below the title of a long page. */
export function addOutline(article: HTMLElement): void {
    const headings = [...article.querySelectorAll("h2")];
    if (headings.length < OUTLINE_HEADINGS_MIN) return;

    const links = headings.map(({ id, textContent }) => link(id, textContent ?? ""));
    const outline = element("details", element("summary", "On this page"), list(links));
    outline.className = "outline";
    article.querySelector("h1")?.after(outline);
}

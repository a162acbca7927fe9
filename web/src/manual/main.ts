/** The manual. It shares no code with the client, so that it opens without an account, and while no server answers. */
import pages from "virtual:manual";
import { search, type Section } from "./search.ts";
import "./manual.css";

const main = document.querySelector("main")!;
const field = document.querySelector("input")!;
let sections: Section[] | undefined;

const parse = (html: string): Element[] => [...new DOMParser().parseFromString(html, "text/html").body.children];

function element(tag: string, ...children: (Node | string)[]): HTMLElement {
    const created = document.createElement(tag);
    created.append(...children);
    return created;
}

function readSections(): Section[] {
    const all: Section[] = [];
    for (const { html } of pages) {
        const parts = parse(html);
        for (const { id, tagName, textContent } of parts) {
            const [text, last] = [(textContent ?? "").replace(/\s+/g, " "), all.at(-1)];
            if (/^H\d$/.test(tagName)) all.push({ id, page: parts[0]?.textContent ?? "", heading: text, text: "" });
            else if (last) last.text += `${text} `;
        }
    }
    return all;
}

function showResults(): void {
    sections ??= readSections();
    const results = search(sections, field.value).map(({ id, page, heading, text }) => {
        const link = element("a", page === heading ? page : `${page}: ${heading}`);
        link.setAttribute("href", `#${id}`);
        return element("li", link, element("p", text));
    });
    main.replaceChildren(element("h1", results.length > 0 ? "Results" : "Nothing found"), element("ul", ...results));
    scrollTo(0, 0);
}

function showPage(): void {
    const id = location.hash.slice(1);
    const page = pages.find(({ name }) => name === id.split("/")[0]) ?? pages[0]!;
    const isTyping = document.activeElement === field;
    field.value = "";
    main.replaceChildren(...parse(page.html));
    // Keyboards have to reach what scrolls sideways.
    for (const wide of main.querySelectorAll<HTMLElement>("pre, table")) wide.tabIndex = 0;
    const title = main.querySelector("h1");
    document.title = `${title?.textContent} · Alphorn`;
    const heading = document.getElementById(id) ?? title;
    heading?.scrollIntoView();
    if (!isTyping) heading?.focus();
}

field.addEventListener("input", () => (field.value.trim() === "" ? showPage() : showResults()));
addEventListener("hashchange", showPage);
addEventListener("click", ({ target }) => {
    // A result can lead to the section that the address already names.
    if (target instanceof HTMLAnchorElement && target.href === location.href) showPage();
});
showPage();

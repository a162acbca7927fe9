/** The manual. It shares no code with the client, so that it opens without an account, and while no server answers. */
import manual from "virtual:manual";
import { formatAddress, resolveAddress } from "./addresses.ts";
import { element, parse } from "./elements.ts";
import { addOutline, breadcrumbs, contents } from "./navigation.ts";
import { results } from "./results.ts";
import type { ManualPage } from "./types.ts";
import "./manual.css";

const main = document.querySelector("main")!;
const navigation = document.querySelector("nav")!;
const field = document.querySelector("input")!;
const contentsButton = document.querySelector("button")!;

function currentAddress(): string {
    try {
        return decodeURIComponent(location.hash.slice(1));
    } catch {
        return location.hash.slice(1);
    }
}

/** On a narrow screen, the contents cover the page. */
function setContentsOpen(isOpen: boolean): void {
    navigation.classList.toggle("open", isOpen);
    contentsButton.setAttribute("aria-expanded", String(isOpen));
    navigation.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
}

function show(title: string, ...parts: Node[]): void {
    document.title = `${title} · Alphorn`;
    main.replaceChildren(...parts);
    setContentsOpen(false);
    scrollTo(0, 0);
}

function showResults(): void {
    const found = results(manual, field.value);
    const title = found.childElementCount > 0 ? "Results" : "Nothing found";
    show(title, element("h1", title), found);
}

function showNotFound(address: string): void {
    const title = "Page not found";
    const advice = element("p", "The manual has no page at this address. Use the search or the contents.");
    show(title, element("h1", title), advice, results(manual, address.replaceAll("-", " ")));
}

function articleOf({ html }: ManualPage): HTMLElement {
    const article = element("article", ...parse(html));
    addOutline(article);

    // Keyboards have to reach what scrolls sideways.
    for (const wide of article.querySelectorAll<HTMLElement>("pre, table")) wide.tabIndex = 0;

    for (const picture of article.querySelectorAll("img")) {
        const note = element("span", `This picture cannot be loaded: ${picture.alt}`);
        note.className = "missing";
        picture.addEventListener("error", () => picture.closest("a")?.replaceWith(note));
    }
    return article;
}

/** Moves to a section, or stays at the title if there is none. */
function reveal(section: HTMLElement | null): void {
    const title = main.querySelector("h1");
    if (document.activeElement !== field) (section ?? title)?.focus({ preventScroll: true });
    if (!section || section === title) return;

    // A picture above the section pushes it down when it arrives.
    section.scrollIntoView();
    for (const picture of main.querySelectorAll("img")) {
        picture.addEventListener("load", () => section.scrollIntoView());
    }
}

function showPage(): void {
    const target = resolveAddress(manual, currentAddress());
    const page = manual.pages.find(({ name }) => name === target?.page);
    field.value = "";
    navigation.replaceChildren(...contents(manual, page?.name ?? ""));
    if (!target || !page) return showNotFound(currentAddress());

    const address = formatAddress(target);
    history.replaceState(null, "", `#${address}`);
    show(page.title, breadcrumbs(manual, page.name), articleOf(page));
    reveal(document.getElementById(address));
}

field.addEventListener("input", () => (field.value.trim() === "" ? showPage() : showResults()));
contentsButton.addEventListener("click", () => setContentsOpen(!navigation.classList.contains("open")));
addEventListener("hashchange", showPage);
addEventListener("click", ({ target }) => {
    // A result can lead to the section that the address already names.
    if (target instanceof HTMLAnchorElement && target.href === location.href) showPage();
});
showPage();

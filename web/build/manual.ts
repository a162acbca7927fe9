/** Turns the pages that `docs/index.md` lists for users into the module `virtual:manual`, which `manual.html` shows. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Marked } from "marked";
import type { Plugin } from "vite";
import type { ManualPage } from "../src/manual/search.ts";

const MODULE = "virtual:manual";
const DOCS = new URL("../../docs/", import.meta.url);
/** The rest of the index is for contributors. */
const END_OF_INDEX = "\n## For contributors";
const PAGE_LINK = /^([\w-]+)\.md(?:#(.*))?$/;

const escapeHtml = (text: string): string => text.replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);

/** The same as on the usual hosts of Git repositories, so that links work there too. */
const anchorOf = (heading: string): string =>
    heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-");

/** Links to other files than these pages become text, because the server does not have them. */
function render(name: string, markdown: string, names: ReadonlySet<string>): ManualPage {
    const renderer: NonNullable<Parameters<Marked["use"]>[0]["renderer"]> = {
        html: ({ text }) => (text.startsWith("<!--") ? "" : escapeHtml(text)),
        image: ({ text }) => escapeHtml(text),
        heading({ tokens, depth, text }) {
            return `<h${depth} id="${name}/${anchorOf(text)}" tabindex="-1">${this.parser.parseInline(tokens)}</h${depth}>`;
        },
        link({ href, tokens, raw }) {
            const text = this.parser.parseInline(tokens);
            const [, page = "", anchor] = PAGE_LINK.exec(href.startsWith("#") ? `${name}.md${href}` : href) ?? [];
            if (names.has(page)) return `<a href="#${page}${anchor ? `/${anchor}` : ""}">${text}</a>`;
            // A bare address is an example.
            const isOutside = href.startsWith("https://") && raw.startsWith("[");
            return isOutside ? `<a href="${escapeHtml(href)}" rel="noreferrer">${text}</a>` : text;
        },
    };
    return { name, html: new Marked({ renderer }).parse(markdown, { async: false }) };
}

export function manualPages(): ManualPage[] {
    const read = (name: string): string => readFileSync(fileURLToPath(new URL(`${name}.md`, DOCS)), "utf8");
    const [index = ""] = read("index").split(END_OF_INDEX);
    const names = new Set(["index", ...[...index.matchAll(/\]\(([\w-]+)\.md/g)].map(([, name]) => name ?? "")]);
    return [...names].map((name) => render(name, name === "index" ? index : read(name), names));
}

export function manual(): Plugin {
    return {
        name: "alphorn-manual",
        resolveId: (id) => (id === MODULE ? `\0${MODULE}` : null),
        load: (id) => (id === `\0${MODULE}` ? `export default ${JSON.stringify(manualPages())};` : null),
    };
}

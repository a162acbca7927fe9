/** Turns one page of Markdown into HTML whose links and pictures work in the delivered manual. */
import { posix } from "node:path";
import { Marked, type RendererObject, type Token, type Tokens } from "marked";
import { followRedirects, formatAddress } from "../../src/manual/addresses.ts";
import type { ManualPage, Redirect } from "../../src/manual/types.ts";
import { attachmentUrl, linkTarget, pageName, type Sources } from "./sources.ts";

export interface RenderContext {
    sources: Sources;
    redirects: readonly Redirect[];
    /** Collects the files that pages show or link to, by their URL. */
    attachments: Map<string, Buffer>;
}

/** The only HTML that pages can contain, apart from comments, after it has been escaped. */
const ESCAPED_ANCHOR = /&#60;a id=&#34;([\w-]+)&#34;&#62;/g;
const ESCAPED_TAG = /&#60;(\/a|br)&#62;/g;
/** Generated pages name other pages as the program does in a terminal. */
const GENERATED = "<!-- Generated";
const NAMED_PAGE = /(?<= )docs\/[\w/-]+\.md(#[\w-]+)?/g;

const escapeHtml = (text: string): string => text.replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);

export function plainText(token: Token): string {
    if ("tokens" in token && token.tokens) return token.tokens.map(plainText).join("");
    return "text" in token && token.type !== "html" ? token.text : "";
}

/** The same as on GitHub, so that links work there too. `counts` numbers the headings that a page repeats. */
function anchorOf(heading: string, counts: Map<string, number>): string {
    const anchor = heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-");

    const count = counts.get(anchor) ?? 0;
    counts.set(anchor, count + 1);
    return count === 0 ? anchor : `${anchor}-${count}`;
}

/** Delivers a file with the manual, and returns its URL, or undefined if there is no such file. */
function attach(path: string, { sources, attachments }: RenderContext): string | undefined {
    const content = sources.get(path);
    if (!content) return undefined;

    const url = attachmentUrl(path, content);
    attachments.set(url, content);
    return url;
}

function renderLink(from: string, { href, raw }: Tokens.Link, label: string, context: RenderContext): string {
    if (URL.canParse(href)) {
        // A bare address is an example.
        const isLink = href.startsWith("https://") && raw.startsWith("[");
        return isLink ? `<a href="${escapeHtml(href)}" rel="noreferrer">${label}</a>` : label;
    }

    const { path, anchor } = linkTarget(from, href);
    if (!context.sources.has(path)) return `${label} (<code>${escapeHtml(path)}</code> in the source code)`;
    if (!path.endsWith(".md")) return `<a href="${attach(path, context)}">${label}</a>`;

    const target = followRedirects(context.redirects, { page: pageName(path), anchor });
    return `<a href="#${escapeHtml(formatAddress(target))}">${label}</a>`;
}

/** A picture links to itself, so that it can be enlarged. `cargo xtask tidy` reports a missing one. */
function renderPicture(from: string, picture: Tokens.Image, context: RenderContext): string {
    const url = attach(linkTarget(from, picture.href).path, context);
    const description = escapeHtml(plainText(picture));
    return url
        ? `<a href="${url}"><img src="${url}" alt="${description}"></a>`
        : `<span class="missing">${description}</span>`;
}

export function renderPage(path: string, markdown: string, context: RenderContext): ManualPage {
    const name = pageName(path);
    const idOf = (anchor: string): string => formatAddress({ page: name, anchor });
    const counts = new Map<string, number>();
    let title: string | undefined;

    const renderer: RendererObject = {
        html: ({ text }) =>
            escapeHtml(text.replace(/<!--.*?-->/gs, ""))
                .replace(ESCAPED_ANCHOR, `<a id="${idOf("$1")}" tabindex="-1">`)
                .replace(ESCAPED_TAG, "<$1>"),
        image: (picture) => renderPicture(path, picture, context),
        heading(heading) {
            title ??= plainText(heading);
            const id = idOf(anchorOf(plainText(heading), counts));
            const tag = `h${heading.depth}`;
            return `<${tag} id="${id}" tabindex="-1">${this.parser.parseInline(heading.tokens)}</${tag}>`;
        },
        link(link) {
            return renderLink(path, link, this.parser.parseInline(link.tokens), context);
        },
    };

    const toLink = (named: string): string => `[${named}](${posix.relative(posix.dirname(path), named)})`;
    const linked = markdown.includes(GENERATED) ? markdown.replace(NAMED_PAGE, toLink) : markdown;
    const html = new Marked({ renderer }).parse(linked, { async: false });
    return { name, title: title ?? name, html };
}

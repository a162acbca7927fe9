/** Reduces the HTML of other users to what Matrix allows, without styles, images, scripts and forms. */
import DOMPurify from "dompurify";
import { cleanName } from "../../model/names.ts";
import { linksIn } from "../../model/permalink.ts";
import { effectsOfStyle, RIGHT_TO_LEFT } from "../../model/plainText.ts";
import { withoutTextTricks } from "../../model/timeline.ts";
import { linkAttributes } from "./links.ts";
import { mergeCells } from "./mergedCells.ts";

const TAGS = [
    "del",
    "h1",
    "h2",
    "h3",
    "h4",
    "h5",
    "h6",
    "blockquote",
    "p",
    "a",
    "ul",
    "ol",
    "sup",
    "sub",
    "li",
    "b",
    "i",
    "u",
    "strong",
    "em",
    "s",
    "strike",
    "code",
    "hr",
    "br",
    "div",
    "table",
    "thead",
    "tbody",
    "tr",
    "th",
    "td",
    "caption",
    "pre",
    "span",
    "details",
    "summary",
];
const SCHEMES = /^(https?|mailto|tel|geo|matrix):/i;
const DEPTH_MAX = 60;
const SPOILER = "data-mx-spoiler";
/** Custom emoji are not loaded: their text is shown instead. */
const PICTURE = /<img\b[^>]*?\salt="([^"]{1,100})"[^>]*>/gi;

const purify = DOMPurify();

type NameOf = (userId: string) => string | null;
/** Set during each call, because the hook below has no parameters. */
let nameOf: NameOf = () => null;
let spoilerLabel = "";

purify.addHook("uponSanitizeElement", (node) => {
    const style = (node as Element).getAttribute?.("style");
    if (style) keepMeaning(node as Element, style);
});

/** Styles are dropped. Those that cross a text out, raise or lower it become elements first. */
function keepMeaning(element: Element, style: string): void {
    const effects = effectsOfStyle(style);

    // Nothing may stand between a table and its cells.
    if (element.matches("table, thead, tbody, tfoot, tr")) {
        if (!effects.includes("del")) return;
        for (const part of element.children)
            part.setAttribute("style", `text-decoration: line-through; ${part.getAttribute("style") ?? ""}`);
        return;
    }

    for (const effect of effects) {
        const wrapper = element.ownerDocument.createElement(effect);
        wrapper.append(...element.childNodes);
        element.append(wrapper);
    }
}

purify.addHook("afterSanitizeAttributes", (node) => {
    const reason = (node as Element).getAttribute?.(SPOILER);
    if (typeof reason === "string") coverSpoiler(node as Element, reason);
    if (node.nodeName !== "A") return;
    const link = node as HTMLAnchorElement;
    const href = link.getAttribute("href") ?? "";
    if (!SCHEMES.test(href)) {
        link.removeAttribute("href");
        return;
    }
    markMention(link, href);
});

/** Hides a spoiler until it is clicked (Client-Server API, "Spoiler messages"), and shows its reason. */
function coverSpoiler(element: Element, reason: string): void {
    element.removeAttribute(SPOILER);
    if (element.nodeName !== "SPAN") return;
    element.className = "spoiler";
    element.setAttribute("role", "button");
    element.setAttribute("tabindex", "0");
    element.setAttribute("aria-label", [spoilerLabel, cleanName(reason.slice(0, 100), "")].filter(Boolean).join(" · "));
}

function linkAttributesFor(link: HTMLAnchorElement, href: string): Record<string, string | undefined> {
    const attributes = linkAttributes(href);
    for (const [name, value] of Object.entries(attributes)) if (value !== undefined) link.setAttribute(name, value);
    return attributes;
}

/**
 * Shows a mention with the actual name of the user. If the text of a link contains another address, the real one is
 * added.
 */
function markMention(link: HTMLAnchorElement, href: string): void {
    const { "data-person": person } = linkAttributesFor(link, href);
    if (person) {
        link.className = "men";
        link.textContent = `@${cleanName(nameOf(person), cleanName(person, "?").replace(/^@/, ""))}`;
        return;
    }
    const words = link.textContent ?? "";
    const named = /(?:https?:\/\/|www\.)([^\s/?#]+)/i
        .exec(words)?.[1]
        ?.toLowerCase()
        .replace(/^www\./, "");
    const real = hostOf(href);
    if (real) link.title = href.slice(0, 300);
    if (named && real && named !== real.replace(/^www\./, "")) {
        link.insertAdjacentText("beforeend", ` (${real})`);
        link.classList.add("strange");
    }
}

function hostOf(href: string): string | null {
    try {
        return new URL(href).host;
    } catch {
        return null;
    }
}

/** Returns null if the HTML is nested so deeply that it could only harm. */
export function sanitise(html: string, names: NameOf = () => null, hiddenWords = ""): string | null {
    nameOf = names;
    spoilerLabel = hiddenWords;
    try {
        const clean = purify.sanitize(html.replace(/<mx-reply>[\s\S]*?<\/mx-reply>/gi, "").replace(PICTURE, "$1"), {
            ALLOWED_TAGS: TAGS,
            ALLOWED_ATTR: ["href", "start", "colspan", "rowspan", SPOILER],
            // The value is a text, not a URL.
            ADD_URI_SAFE_ATTR: [SPOILER],
            ALLOW_DATA_ATTR: false,
            ALLOW_ARIA_ATTR: false,
            RETURN_DOM_FRAGMENT: true,
        });
        if (!clean || depth(clean) > DEPTH_MAX) return null;
        linkPlainUrls(clean);
        for (const table of clean.querySelectorAll("table")) {
            mergeCells(table);
            // A wide one scrolls.
            table.tabIndex = 0;
        }
        const box = document.createElement("div");
        box.append(clean);
        if (RIGHT_TO_LEFT.test(box.textContent)) giveLinesDirections(box);
        // Characters that change the text direction may have been written as entities.
        return withoutTextTricks(box.innerHTML);
    } catch {
        return null;
    }
}

const BLOCKS = "p,div,ul,ol,li,blockquote,pre,table,thead,tbody,tr,td,th,caption,h1,h2,h3,h4,h5,h6,details,summary,hr";

/** Puts each run of text into an element in which every line has its own direction. */
function giveLinesDirections(box: HTMLElement): void {
    // For the side of bullets and the order of columns. A direction inside these would hide their text from them.
    for (const block of box.querySelectorAll(":scope > *"))
        if (block.matches(BLOCKS)) block.setAttribute("dir", "auto");

    const wrapRunsIn = (block: Element): void => {
        let run: Element | null = null;
        for (const node of [...block.childNodes]) {
            if (node instanceof Element && (node.matches(BLOCKS) || node.querySelector(BLOCKS))) {
                wrapRunsIn(node);
                run = null;
            } else if (run || node.textContent?.trim()) {
                run ??= block.insertBefore(Object.assign(document.createElement("span"), { className: "lines" }), node);
                run.append(node);
            }
        }
    };
    wrapRunsIn(box);
}

/** URLs in the text become links, except in code and in links. */
function linkPlainUrls(root: DocumentFragment): void {
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
    const texts: Text[] = [];
    while (walker.nextNode())
        if (!walker.currentNode.parentElement?.closest("a, code, pre")) texts.push(walker.currentNode as Text);
    for (const text of texts) {
        const found = linksIn(text.data);
        if (found.length === 0) continue;
        const parts: (string | Node)[] = [];
        let at = 0;
        for (const one of found) {
            const link = document.createElement("a");
            link.textContent = one.text;
            linkAttributesFor(link, one.href);
            parts.push(text.data.slice(at, one.from), link);
            at = one.to;
        }
        text.replaceWith(...parts, text.data.slice(at));
    }
}

function depth(root: Node): number {
    let deepest = 0;
    const walk: [Node, number][] = [[root, 0]];
    for (let next = walk.pop(); next; next = walk.pop()) {
        deepest = Math.max(deepest, next[1]);
        if (deepest > DEPTH_MAX) return deepest;
        for (const child of next[0].childNodes) walk.push([child, next[1] + 1]);
    }
    return deepest;
}

/** How a page shows an element, as far as its tag and styles say. */
import { styleOf } from "./markup.ts";

/** `comment` is the hidden note of a cell of LibreOffice. */
const UNSEEN = /^(script|style|title|meta|template|noscript|xml|svg|iframe|object|comment)$/;
const BLOCK =
    /^(p|div|h[1-6]|hgroup|li|ul|ol|menu|dl|dt|dd|pre|hr|blockquote|section|article|aside|main|nav|header|footer|address|figure|figcaption|details|summary|dialog|form|fieldset|legend|center|table|caption|tr|td|th)$/;
const CONTROL = /^(button|input|select|textarea|rt)$/;
/** These have a padding also in the middle of a word. */
const WITHIN_WORDS = /^(mark|sup|sub|ins|del)$/;
const SPACE_PX = 4;
const EM_PX = 16;

export function isHidden(element: Element): boolean {
    return UNSEEN.test(element.localName) || element.hasAttribute("hidden") || styleOf(element, "display") === "none";
}

export function isStruck(element: Element): boolean {
    const decoration = styleOf(element, "text-decoration") + styleOf(element, "text-decoration-line");
    return (
        /^(s|strike|del)$/.test(element.localName) ||
        decoration.includes("line-through") ||
        /single|double/.test(styleOf(element, "text-line-through"))
    );
}

export function isBlock(element: Element): boolean {
    if (BLOCK.test(element.localName)) return true;
    if (/^(block|flex|grid|table|list-item|flow-root|-webkit-box)/.test(styleOf(element, "display"))) return true;

    const parent = element.parentElement;
    return !!parent && !WITHIN_WORDS.test(element.localName) && /flex|grid/.test(styleOf(parent, "display"));
}

/** Whether the element is a box of its own within a line. */
export function isBox(element: Element): boolean {
    return (
        /^inline[- ]/.test(styleOf(element, "display")) ||
        /left|right|inline/.test(styleOf(element, "float")) ||
        /absolute|fixed/.test(styleOf(element, "position"))
    );
}

/** Whether readers see a gap on this side, even if the text has no space. */
export function hasGap(element: Element, side: "left" | "right"): boolean {
    if (WITHIN_WORDS.test(element.localName)) return false;
    if (CONTROL.test(element.localName) || isBox(element)) return true;

    return ["margin", "padding"].some((property) => {
        const [top = "", right = top, , left = right] = styleOf(element, property).split(/\s+/);
        const length =
            styleOf(element, `${property}-${side}`) ||
            styleOf(element, `${property}-inline-${side === "left" ? "start" : "end"}`) ||
            styleOf(element, `${property}-inline`) ||
            { left, right }[side];
        return /^(calc|var)/.test(length) || Number.parseFloat(length) * (/p[xt]/.test(length) ? 1 : EM_PX) >= SPACE_PX;
    });
}

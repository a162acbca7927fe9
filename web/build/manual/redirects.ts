/** Reads redirect pages, which remain at the old address of a page and say where each of its sections is. */
import type { Redirect, Target } from "../../src/manual/types.ts";
import { linkTarget, pageName } from "./sources.ts";

const MOVED_PAGE = /^# .*\n\nThis page has moved to \[[^\]]*\]\(([^)]+)\)/;
const MOVED_SECTION = /^- <a id="([^"]+)"><\/a>\[.*?\]\(([^)]+)\)/gm;

/** Returns undefined for an ordinary page. */
export function readRedirect(path: string, markdown: string): Redirect | undefined {
    const [, newPage] = MOVED_PAGE.exec(markdown) ?? [];
    if (!newPage) return undefined;

    const targetOf = (href: string): Target => {
        const target = linkTarget(path, href);
        return { page: pageName(target.path), anchor: target.anchor };
    };
    const sections = [...markdown.matchAll(MOVED_SECTION)].map(([, anchor = "", href = ""]) => ({
        anchor,
        target: targetOf(href),
    }));
    return { name: pageName(path), target: targetOf(newPage), sections };
}

/** Derives the navigation from the index pages: each folder is a chapter, in the order and groups of its index. */
import { posix } from "node:path";
import { marked } from "marked";
import type { Chapter, ManualPage, PageGroup } from "../../src/manual/types.ts";
import { plainText } from "./render.ts";
import { linkTarget, pageName, type Sources } from "./sources.ts";

/** Returns the pages to which the index of a folder links, by its headings. */
function indexGroups(folder: string, sources: Sources): PageGroup[] {
    const path = posix.join("docs", folder, "index.md");
    const groups: PageGroup[] = [{ title: "", pages: [] }];

    marked.walkTokens(marked.lexer(sources.get(path)?.toString() ?? ""), (token) => {
        if (token.type === "heading" && token.depth === 2) groups.push({ title: plainText(token), pages: [] });
        if (token.type === "link") groups.at(-1)?.pages.push(pageName(linkTarget(path, token.href).path));
    });
    return groups;
}

function readChapter(folder: string, pages: readonly ManualPage[], sources: Sources): Chapter {
    const index = pages.find(({ name }) => name === `${folder}/index`);
    const own = pages.filter((page) => posix.dirname(page.name) === folder && page !== index);
    const unlisted = new Set(own.map(({ name }) => name));

    // Each page is listed once. A link in the introduction does not take it out of its group.
    const take = ({ title, pages }: PageGroup): PageGroup => ({
        title,
        pages: pages.filter((name) => unlisted.delete(name)),
    });
    const linked = indexGroups(folder, sources);
    const titled = linked.slice(1).map(take);
    const introduction = linked.slice(0, 1).map(take);
    const groups = [...introduction, ...titled, { title: "", pages: [...unlisted] }];

    return {
        folder,
        title: index?.title ?? folder.replace(/^./, (letter) => letter.toUpperCase()),
        groups: groups.filter((group) => group.pages.length > 0),
    };
}

/** Chapters are in the order in which the manual's first page links to their indexes. Others follow. */
export function readChapters(pages: readonly ManualPage[], sources: Sources): Chapter[] {
    const names = pages.map(({ name }) => name);
    const linked = indexGroups(".", sources).flatMap((group) => group.pages);
    const indexes = [...linked, ...names].filter((name) => name.endsWith("/index") && names.includes(name));

    const folders = new Set([...indexes, ...names].map((name) => posix.dirname(name)));
    folders.delete(".");
    return [...folders].map((folder) => readChapter(folder, pages, sources));
}

// Folders of `views` and `client` form no circle, and only `client/sdk` overrides the types of the SDK.
import { posix } from "node:path";
import { sources } from "./sources.mjs";

/** @param {string} path */
const folderOf = (path) => path.split("/").slice(1, 3).join("/");

/**
 * Types, and views that are loaded on demand, do not count.
 * @param {{ path: string, text: string }[]} files
 * @returns {string[]}
 */
export function checkStructure(files = [...sources("src/views"), ...sources("src/client")]) {
    const found = [];
    /** @type {Map<string, Set<string>>} */
    const uses = new Map();
    for (const { path, text } of files) {
        const used = uses.get(folderOf(path)) ?? new Set();
        for (const [, file] of text.matchAll(/^(?:import|export) (?!type )[^;]*?from "(\.[^"]*)"/gm))
            used.add(folderOf(posix.join(path, "..", file)));
        used.delete(folderOf(path));
        uses.set(folderOf(path), used);
        if (/^src\/client\/(?!sdk\/)/.test(path) && /as unknown as|\.prototype\b/.test(text))
            found.push(`${path}: declare private parts of the SDK in client/sdk/internals.ts`);
    }
    const visited = new Set();
    /** @type {(folder: string, way: string[]) => void} */
    const visit = (folder, way) => {
        if (way.includes(folder)) found.push(`circle: ${[...way.slice(way.indexOf(folder)), folder].join(" → ")}`);
        if (visited.has(folder)) return;
        visited.add(folder);
        for (const next of uses.get(folder) ?? []) visit(next, [...way, folder]);
    };
    for (const folder of uses.keys()) visit(folder, []);
    return found;
}

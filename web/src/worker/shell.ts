/** Decisions of the service worker: which requests it answers, and which files it deletes. */

import { SHARE_PATH } from "../model/sharedContent.ts";

export interface Shell {
    /** Changes whenever one of the files changes. */
    version: string;
    /** The paths of the files that every browser stores; `/` is the page itself. */
    files: readonly string[];
    /** The pictures and API documents of the manual, which only its readers store. */
    manualFiles: readonly string[];
}

export const PREFIX = "alphorn-shell-";

export const cacheName = (version: string): string => PREFIX + version;

/** Requests to the server are never answered from the cache. */
const SERVER = /^\/(_matrix|_alphorn|_synapse|\.well-known|oauth2|sign-in|account|link|health|ready|metrics)(\/|$)/;

/** Addresses that do not open the client. */
const OTHER_PAGES = ["/sw.js", "/certificate", "/setup.html"];

export type Plan = "page" | "manual" | "file" | "share" | "network";

/** How a request is handled. */
export function planFor(request: { method: string; mode: string; url: string }, origin: string, shell: Shell): Plan {
    const url = new URL(request.url);
    if (request.method === "POST" && url.origin === origin && url.pathname === SHARE_PATH) return "share";
    if (request.method !== "GET" || url.origin !== origin || SERVER.test(url.pathname)) return "network";
    if (url.pathname === "/manual.html") return "manual";
    if (shell.manualFiles.includes(url.pathname)) return "file";
    if (request.mode === "navigate") return OTHER_PAGES.includes(url.pathname) ? "network" : "page";
    if (url.pathname.startsWith("/assets/") || shell.files.includes(url.pathname)) return "file";
    return "network";
}

/** Files with a hash in their name never change. */
export function isHashed(file: string): boolean {
    return file.startsWith("/assets/");
}

/**
 * Returns the versions that can be deleted: all except the newest, and those that open pages use. `entries` contains
 * the script of each open page, or null if a page did not answer. Then nothing is deleted.
 */
export function unusedVersions(
    names: readonly string[],
    newest: string,
    entries: readonly (string | null)[],
    holds: ReadonlyMap<string, ReadonlySet<string>>,
): string[] {
    if (entries.includes(null)) return [];
    return names.filter((name) => {
        if (!name.startsWith(PREFIX) || name === cacheName(newest)) return false;
        return !entries.some((entry) => entry !== null && holds.get(name)?.has(entry));
    });
}

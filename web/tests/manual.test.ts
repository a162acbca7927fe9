import { expect, test } from "vitest";
import { manualPages } from "../build/manual.ts";
import { search } from "../src/manual/search.ts";
import { MANUAL_PAGES } from "../src/views/admin/manualPages.ts";

test("every link into the manual leads to a page or heading", () => {
    const pages = manualPages();
    const all = (pattern: RegExp): string[] =>
        pages.flatMap(({ html }) => [...html.matchAll(pattern)].map(([, found]) => found!));
    const targets = new Set([...pages.map(({ name }) => name), ...all(/ id="([^"]*)"/g)]);
    const links = [...all(/href="#([^"]*)"/g), ...Object.values(MANUAL_PAGES)];
    expect(links.length).toBeGreaterThan(100);
    expect(links.filter((link) => !targets.has(link))).toEqual([]);
    expect(targets.has("web")).toBe(false);
});

test("a search needs all words, and prefers headings", () => {
    const sections = [
        { id: "a", page: "Alerts", heading: "Sending", text: "By E-mail, after a restore." },
        { id: "b", page: "Backups", heading: "Restore", text: "Stop the server." },
    ];
    const ids = (query: string): string[] => search(sections, query).map(({ id }) => id);
    expect(["restore", "RESTORE email", "backup (stop", " "].map(ids)).toEqual([["b", "a"], ["a"], ["b"], []]);
    expect(["restoring", "send alert", "stops"].map(ids)).toEqual([["b", "a"], ["a"], ["b"]]);
});

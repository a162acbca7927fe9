import { describe, expect, test } from "vitest";
import { buildManual } from "../build/manual.ts";
import { readSources } from "../build/manual/sources.ts";
import { formatAddress, resolveAddress } from "../src/manual/addresses.ts";
import { search, type Section } from "../src/manual/search.ts";
import type { Manual } from "../src/manual/types.ts";
import { MANUAL_PAGES } from "../src/views/admin/manualPages.ts";

function destination(manual: Manual, address: string): string | undefined {
    const target = resolveAddress(manual, address);
    return target && formatAddress(target);
}

test("every link and old address of the manual leads to a page or heading", () => {
    const { manual } = buildManual(readSources());
    const all = (pattern: RegExp): string[] =>
        manual.pages.flatMap(({ html }) => [...html.matchAll(pattern)].map(([, found]) => found!));
    const targets = new Set([...manual.pages.map(({ name }) => `/${name}`), ...all(/ id="([^"]*)"/g)]);

    const old = manual.redirects.flatMap(({ name, sections }) => [
        name,
        ...sections.map(({ anchor }) => `${name}/${anchor}`),
    ]);
    const addresses = [...all(/href="#([^"]*)"/g), ...old, ...Object.values(MANUAL_PAGES)];

    expect(old.length).toBeGreaterThan(100);
    expect(addresses.filter((address) => !targets.has(destination(manual, address) ?? ""))).toEqual([]);
    expect([...targets]).toEqual(expect.arrayContaining(["/reference/changelog", "/measurements/server"]));
    expect(targets.has("/contributors/web")).toBe(false);
});

test("the address of an OpenAPI document does not depend on its folder", () => {
    const urls = [...buildManual(readSources()).attachments.keys()];

    expect(urls).toContainEqual(expect.stringMatching(/^\/assets\/manual\/admin-api\.openapi-\w{8}\.json$/));
});

describe("a manual with folders", () => {
    const files = {
        "CHANGELOG.md": "# Changelog",
        "docs/index.md": "# Manual\n\n[Alerts](alerts/index.md)\n\n## For contributors",
        "docs/alerts.md":
            '# Alerts\n\nThis page has moved to [Send](alerts/send.md).\n\n- <a id="rotas"></a>[Rotas](alerts/send.md#steps)',
        "docs/circle.md": "# Circle\n\nThis page has moved to [Circle](circle.md).",
        "docs/alerts/index.md": "# Alerts\n\n[Rotas](rotas.md)\n\n## Daily\n\n[Send](send.md), [rotas](rotas.md)",
        "docs/alerts/rotas.md": "[a](../alerts.md#rotas) [b](../../CHANGELOG.md) [c](../api.json) [d](../../run)",
        "docs/alerts/send.md": '# Send\n## Steps\n## Steps\n<a id="own"></a> <script>',
        "docs/alerts/unlisted.md": "![The board](../images/board.webp) ![The inbox](../images/missing.webp)",
        "docs/api.json": "{}",
        "docs/images/board.webp": "board",
        "docs/images/unused.webp": "unused",
    };
    const { manual, attachments } = buildManual(
        new Map(Object.entries(files).map(([path, text]) => [path, Buffer.from(text)])),
    );
    const html = (name: string): string | undefined => manual.pages.find((page) => page.name === name)?.html;

    test.each([
        ["", "/index"],
        ["alerts", "/alerts/send"],
        ["alerts/", "/alerts/send"],
        ["/alerts", "/alerts/index"],
        ["alerts/rotas", "/alerts/send/steps"],
        ["/alerts/rotas", "/alerts/rotas"],
        ["alerts/own", "/alerts/send/own"],
        ["alerts/send/steps", "/alerts/send/steps"],
        ["circle", undefined],
        ["constructor", undefined],
    ])("the address '%s' leads to %s", (address, expected) => {
        expect(destination(manual, address)).toBe(expected);
    });

    test("the navigation follows the indexes, and omits no page", () => {
        expect(manual.chapters.map(({ title }) => title)).toEqual(["Alerts", "Reference"]);
        expect(manual.chapters[0]?.groups).toEqual([
            { title: "Daily", pages: ["alerts/send", "alerts/rotas"] },
            { title: "", pages: ["alerts/unlisted"] },
        ]);
        expect(html("index")).not.toContain("contributors");
    });

    test("a link leads to the new address, to a delivered file, or names the source file", () => {
        expect(html("alerts/rotas")).toContain('<a href="#/alerts/send/steps">a</a> <a href="#/reference/changelog">b');
        expect(html("alerts/rotas")).toMatch(/<a href="\/assets\/manual\/api-\w+\.json">c/);
        expect(html("alerts/rotas")).toContain("d (<code>run</code> in the source code)");
    });

    test("only the files in use are delivered, and a missing picture becomes its description", () => {
        expect([...attachments.values()].map(String)).toEqual(["{}", "board"]);
        expect(html("alerts/unlisted")).toContain(`<img src="${[...attachments.keys()][1]}" alt="The board">`);
        expect(html("alerts/unlisted")).toContain('<span class="missing">The inbox</span>');
    });

    test("repeated headings and explicit anchors have addresses, and other HTML is text", () => {
        expect(html("alerts/send")).toContain('<h2 id="/alerts/send/steps-1"');
        expect(html("alerts/send")).toContain('<a id="/alerts/send/own" tabindex="-1"></a> &#60;script&#62;');
    });
});

describe("a search", () => {
    const found = (sections: Section[], query: string): string[] => search(sections, query).map(({ id }) => id);

    test("needs all words, and prefers headings", () => {
        const sections = [
            { id: "a", page: "Alerts", heading: "Sending", text: "By E-mail, after a restore." },
            { id: "b", page: "Backups", heading: "Restore", text: "Stop the server." },
        ];
        const ids = (query: string): string[] => found(sections, query);

        expect(["restore", "RESTORE email", "backup (stop", " "].map(ids)).toEqual([["b", "a"], ["a"], ["b"], []]);
        expect(["restoring", "how do I send an alert", "stops", "top"].map(ids)).toEqual([
            ["b", "a"],
            ["a"],
            ["b"],
            [],
        ]);
    });

    test("lists a task once, from its top, and before the reference", () => {
        const sections = [
            { id: "/reference/restores/a", page: "Restores", heading: "Restores", text: "A restore restores." },
            { id: "/operate/restore/a", page: "Restore a backup", heading: "Restore a backup", text: "" },
            { id: "/operate/restore/b", page: "Restore a backup", heading: "Restore data", text: "Restore." },
        ];

        expect(found(sections, "restore")).toEqual(["/operate/restore/a", "/reference/restores/a"]);
    });
});

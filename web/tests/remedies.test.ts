// Compares the client's table of remedies with the source code of the server's checks, and with the manual.
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { buildManual } from "../build/manual.ts";
import { readSources } from "../build/manual/sources.ts";
import { entriesWith, hasSection } from "../src/views/admin/entries.ts";
import { CHECKS, EXCEPTIONS, remedyOf } from "../src/views/admin/readiness/remedies.ts";

/** Only commands report these. */
const NOT_ON_THE_PAGE = ["digests", "level", "port", "replicas", "server", "settings", "versions"];

const CHECK_NAME = /(?:(?:Finding|Check)::\w+\(\s*|patient\(|const CHECK: &str = )"([a-z -]+)"/g;
const RUNBOOK = /"([\w/-]+\.md(?:#[\w-]+)?)"/g;

const sources = globSync("../crates/**/src/**/*.rs")
    .filter((path) => !path.includes("tests"))
    .map((path) => readFileSync(path, "utf8").split("\nmod tests {")[0]!)
    .filter((source) => /\bFinding::|\bCheck::(often|rarely)/.test(source));

const inSources = (pattern: RegExp): string[] => [
    ...new Set(sources.flatMap((source) => [...source.matchAll(pattern)].map(([, found]) => found!))),
];

const remedies = [
    ...Object.keys(CHECKS).map((check) => remedyOf({ id: check, check, runbook: "" })),
    ...Object.keys(EXCEPTIONS).map((id) => remedyOf({ id, check: "", runbook: "" })),
];

test("the client knows every check of the server", () => {
    const names = inSources(CHECK_NAME);

    expect(names.length).toBeGreaterThan(40);
    expect(names.filter((name) => !CHECKS[name] && !NOT_ON_THE_PAGE.includes(name))).toEqual([]);
});

test("every runbook and remedy is a page or heading of the manual", () => {
    const { pages } = buildManual(readSources()).manual;
    const exists = (address: string): boolean =>
        pages.some(({ name, html }) => `/${name}` === address || html.includes(` id="${address}"`));
    const runbooks = inSources(RUNBOOK).map((runbook) => remedyOf({ id: "", check: "", runbook }));

    expect(runbooks.length).toBeGreaterThan(30);
    expect([...runbooks, ...remedies].map(({ manual }) => manual).filter((address) => !exists(address))).toEqual([]);
});

test("every remedy in the administration is one of its pages", () => {
    const tabs = entriesWith(() => true).flatMap((entry) => entry.tabs);
    const sections = remedies.flatMap(({ page }) => (page?.page === "admin" ? [page.section ?? ""] : []));

    expect(sections.filter((section) => !tabs.some((tab) => hasSection(tab, section)))).toEqual([]);
});

import { readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { LANGUAGES, language, t, type TranslationKey } from "../src/i18n/i18n.ts";
import { parseTourStep, piecesOf, withoutGaps } from "../src/model/tour.ts";
import { loadBar } from "../src/views/tour/load.ts";

vi.mock("../src/views/tour/TourBar.tsx", () => ({}));

const fileOf = (path: string): string => readFileSync(new URL(`../../crates/${path}`, import.meta.url), "utf8");
const tourIn = (code: string): string => fileOf(`demo/src/tour/${code}.toml`).replace(/^#.*/gm, "");
const allOf = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, part]) => part!);

const LABEL = /\{(\w+\.\w+)\}/g;
const TABLE_OR_KEY = /^(\[\w+\]$|\w+ =)/gm;
const PATH = /\]\((\S+?)\)/g;

describe.each(LANGUAGES)("the demo's tour in %s", (code) => {
    test("names only labels that exist and are loaded with it", async () => {
        await language.use(code);
        await loadBar();
        const keys = allOf(tourIn(code), LABEL) as TranslationKey[];

        expect(keys).toContain("timeline.nextMention");
        expect(keys.filter((key) => t(key) === key || withoutGaps(t(key)) === "")).toEqual([]);
    });

    test("has the steps, labels and links of the English one", () => {
        for (const pattern of [TABLE_OR_KEY, LABEL, PATH])
            expect(allOf(tourIn(code), pattern).sort()).toEqual(allOf(tourIn("en"), pattern).sort());
    });

    test("quotes the server's answer to a call for help", () => {
        const [answer] = allOf(fileOf(`alerts/alerts/texts/${code}.toml`), /^accept = "(.+)"/gm);

        expect(tourIn(code)).toContain(`*${answer}*`);
    });
});

test("a step falls back on English, and other content is no step", () => {
    const content = { step: "chat", texts: { en: { title: "Chat", text: "Write.", button: null } } };

    expect(parseTourStep(content, "fr")).toEqual({ id: "chat", isDone: false, ...content.texts.en });
    for (const other of [undefined, null, "chat", { step: "chat" }, { ...content, texts: { en: { title: [] } } }])
        expect(parseTourStep(other, "en")).toBeNull();
});

test("a text has labels, bold words and links, which cannot leave the client", () => {
    expect(piecesOf("{shell.alerts}, *Fire* [here](/help)")).toEqual([
        { kind: "label", key: "shell.alerts" },
        { kind: "plain", text: ", " },
        { kind: "bold", text: "Fire" },
        { kind: "plain", text: " " },
        { kind: "link", text: "here", to: { page: "help" } },
    ]);
    expect(piecesOf("[a](https://example.org)")).toEqual([{ kind: "plain", text: "[a](https://example.org)" }]);
    expect(piecesOf("[a](//example.org)")).toEqual([{ kind: "link", text: "a", to: { page: "unknown" } }]);
    expect(withoutGaps("Non joints\u00a0: {count}")).toBe("Non joints");
});

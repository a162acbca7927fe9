// The examples are those of the server, too.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { foldCase, matcherOf, startPatternOf, typedWords } from "../src/model/folding.ts";
import { matchScore } from "../src/model/quickSwitcher.ts";
import { highlightedParts, MessageIndex, searchWords } from "../src/model/search.ts";

type Examples = [text: string, ...typed: string[]][];

const read = (path: string): unknown => JSON.parse(readFileSync(new URL(path, import.meta.url), "utf8"));
const examples = read("../../tests/search-examples.json") as { finds: Examples; misses: Examples };
const pairs = (all: Examples): [string, string][] =>
    all.flatMap(([text, ...typed]) => typed.map((one): [string, string] => [text, one]));

function highlighted(text: string, typed: string): string[] {
    return highlightedParts(text, searchWords(typed)).flatMap((part) => (part.hit ? [part.text] : []));
}

function findsMessage(text: string, words: string): boolean {
    const index = new MessageIndex();
    index.add({ id: "$1", room: "!r", sender: "@a:x", at: 1, text, kind: "text", edit: 0 });
    return index.find({ words, room: null, since: 0, limit: 1 }).total === 1;
}

/** Whether the text is found as a message, in a list and in the quick switcher. */
function results(text: string, typed: string): boolean[] {
    return [findsMessage(text, typed), matcherOf(typed)(text), matchScore(text, typed) > 0];
}

test.each(pairs(examples.finds))("%s is found by %s", (text, typed) => {
    expect(results(text, typed)).toEqual([true, true, true]);
    expect(highlighted(text, typed)).not.toEqual([]);
});

test.each(pairs(examples.misses))("%s is not found by %s", (text, typed) => {
    expect(results(text, typed)).toEqual([false, false, false]);
});

test("server and client have the same table of characters", () => {
    const ofServer = read("../../crates/core/model/src/text/plain_characters.json");
    expect(read("../src/model/plainCharacters.json")).toEqual(ofServer);
});

test("a hit is highlighted as it was written", () => {
    expect(highlighted("Dr N’Diaye, l’œdème", "ndiaye oedeme")).toEqual(["N’Diaye", "œdème"]);
    expect(highlighted("Jean Pierre im Kranken\u00adhaus", "jean-pierre krankenhaus")).toEqual([
        "Jean Pierre",
        "Kranken\u00adhaus",
    ]);
    expect(highlighted("Frau Müller, Straße 7", "mueller strasse")).toEqual(["Müller", "Straße"]);
});

test("a phrase in quotation marks ignores the kind of gap, but not the order", () => {
    expect(findsMessage("Jean-Pierre", '"jean pierre"')).toBe(true);
    expect(findsMessage("Pierre-Jean", '"jean pierre"')).toBe(false);
});

test("signs are kept, and mean nothing else", () => {
    expect(["Rh-", "Rh+"].map((text) => findsMessage(text, "rh-"))).toEqual([true, false]);
    expect(["−20 °C", "20 °C"].map((text) => findsMessage(text, "-20"))).toEqual([true, false]);
    for (const sign of "\\^$.*+?()[]{}|/")
        expect([`a${sign}b`, "axb"].map((text) => findsMessage(text, `a${sign}b`))).toEqual([true, false]);
    expect(typedWords(" - ’ ")).toEqual([]);
});

test("marks of other scripts need not be typed, and an unfinished Korean syllable finds the whole one", () => {
    expect(findsMessage("किताब", "कताब")).toBe(true);
    expect(findsMessage("ที่นี่", "ทน")).toBe(true);
    expect(findsMessage("김철수", "김처")).toBe(true);
});

test("suggestions begin at a word or at a part of it", () => {
    const suggests = (typed: string): boolean => startPatternOf(foldCase(typed)).test(foldCase("Anne-Laure N’Diaye"));
    expect(["laure", "ndia", "n'd", "diaye", "aure"].map(suggests)).toEqual([true, true, true, true, false]);
});

/**
 * Finds words as people type them. The server does the same (`crates/core/model/src/text/search.rs`), and the tests of both
 * read `tests/search-examples.json`.
 *
 * `foldCase` removes the differences that depend on the keyboard. Apostrophes and hyphens remain, in one form each, because
 * they both separate and join: "diaye" and "ndiaye" find "N’Diaye". `patternOf` makes them optional.
 */
import PLAIN_CHARACTERS from "./plainCharacters.json" with { type: "json" };

const PLAIN = new Map<string, string>(
    Object.entries(PLAIN_CHARACTERS).flatMap(([plain, others]) => [...others].map((other) => [other, plain] as const)),
);
const NOT_PLAIN = new RegExp(`[${[...PLAIN.keys()].join("")}]`, "gu");

/** Accents, and the vowel points of Hebrew and Arabic. Marks of other scripts are as significant as letters. */
const ACCENTS =
    /[\u0300-\u036f\u0591-\u05bd\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7\u064b-\u065f\u0670]|[\u1ab0-\u1aff]|[\u1dc0-\u1dff]|[\u20d0-\u20ff]/gu;

/** Soft hyphens, joiners, direction marks and the like, and the stroke that lengthens Arabic letters. */
const INVISIBLE = /[\p{Default_Ignorable_Code_Point}\u0640]/gu;

/** Of one letter. */
const MARKS_MAX = 3;

const SEPARATOR = String.raw`['\-\s]`;

function replaceByPlain(text: string): string {
    return text.replace(NOT_PLAIN, (character) => PLAIN.get(character) ?? character);
}

/** Removes case, accents and ligatures, and gives apostrophes and hyphens one form: "L’Œuvre" becomes "l'oeuvre". */
export function foldCase(text: string): string {
    // Normalising takes "´" apart, and reveals the "ø" in "ǿ", so the table applies before and after it.
    const decomposed = replaceByPlain(text).normalize("NFKD");
    return replaceByPlain(decomposed.toLowerCase()).replace(ACCENTS, "").replace(INVISIBLE, "");
}

/** Writes "ü" as "ue", as people do on keyboards without umlauts. */
export function transcribeUmlauts(text: string): string {
    return text.replace(/[äöü]|[aou]\u0308/gi, "$&e");
}

/** The folded text, and the same with transcribed umlauts if it has any. */
export function spellingsOf(text: string): string[] {
    const transcribed = transcribeUmlauts(text);
    return transcribed === text ? [foldCase(text)] : [foldCase(text), foldCase(transcribed)];
}

/** What the text may have between two typed characters. A hyphen between digits counts: "101" is not the dose "1-0-1". */
function gapPattern(before: string, typed: string, after: string): string {
    const isInNumber = /\d\d/.test(before + after);
    if (typed === "") return isInNumber ? "'?" : "['\\-]?";

    const isRequired = /\s/.test(typed) || (isInNumber && typed.includes("-"));
    return isRequired ? `${SEPARATOR}+` : `${SEPARATOR}*`;
}

function characterPattern(character: string): string {
    const literal = character.replace(/[\\^$.*+?()[\]{}|/]/, "\\$&");
    // Vowel signs and tone marks need not be typed. Without the limit, a long run of them would take too long.
    return /[^\P{L}a-z]|\p{M}/u.test(character) ? `${literal}\\p{M}{0,${MARKS_MAX}}` : literal;
}

/** The source of a regular expression that finds a folded word or phrase in folded text. */
function sourceOf(word: string): string {
    let source = "";
    let before = "";
    for (const [, gap = "", character = ""] of word.matchAll(/(['\-\s]*)([^'\-\s])/gu)) {
        if (before !== "") source += gapPattern(before, gap, character);
        source += characterPattern(character);
        before = character;
    }

    // A hyphen at an edge can be a sign, as in "-20" and "Rh-".
    const start = /^-\d/.test(word) ? "-" : "";
    const end = word.endsWith("-") ? `(?=${SEPARATOR}|$)` : "";
    return start + source + end;
}

/** Finds a folded word or phrase anywhere in folded text. */
export function patternOf(word: string): RegExp {
    return new RegExp(sourceOf(word), "u");
}

/** Finds a folded word only where a word of the folded text begins. */
export function startPatternOf(word: string): RegExp {
    return new RegExp(`(?<![\\p{L}\\p{N}\\p{M}])${sourceOf(word)}`, "u");
}

/** False for apostrophes and hyphens alone, which find nothing. */
export function isSearchable(word: string): boolean {
    return /[^'\-\s]/.test(word);
}

/** The folded words that somebody has typed. */
export function typedWords(typed: string): string[] {
    return foldCase(typed).split(/\s+/).filter(isSearchable);
}

/** Returns a test for names and other short texts: whether they contain all typed words. */
export function matcherOf(typed: string): (text: string) => boolean {
    const patterns = typedWords(typed).map(patternOf);
    if (patterns.length === 0) return () => true;

    return (text) => {
        const folded = spellingsOf(text).join("\n");
        return patterns.every((pattern) => pattern.test(folded));
    };
}

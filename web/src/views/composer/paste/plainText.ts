/**
 * Checks a conversion against the clipboard's plain text. The program that copied it knew all styles, so it shows where
 * words and lines end. Both texts are compared without whitespace and case.
 */
import { formNumber, type Run } from "./runs.ts";

/** How far from the previous line the next one is searched, in characters. */
const REACH = 2_000;
/** What programs add to the plain text: numbers of lists, and addresses of links. */
const ADDITIONS =
    /^[ \t]*(?:\(?(?:[\d.]+|[a-z]|[ivxl]+)[.)]|\d+(?:\.\d+)+(?= )|o)\s|\b(?:https?|mailto|tel|cid):\S+/gim;
/** With a smaller share of the converted characters, the plain text is something else, such as a title. */
const SHARED_MIN = 0.5;

const keyOf = (text = ""): string =>
    text
        .normalize("NFKD")
        .toUpperCase()
        .replace(/[\s\p{Cf}]/gu, "");
const lettersOf = (text: string): string[] => keyOf(text).match(/[\p{L}\p{N}]/gu) ?? [];

export class PlainText {
    /** The plain text joins what the page shows apart. */
    joinsWords = false;
    /** A number is made of several elements. A style that was not copied may have set them apart. */
    mayJoinNumbers = false;
    #key = "";
    /** The whitespace before each word, by its position in the key. */
    readonly #gaps = new Map<number, string>();
    readonly #rows: ReadonlySet<string>;
    #position = 0;

    constructor(private readonly text: string) {
        for (const [, gap = "", word] of `\n${text}`.trimEnd().matchAll(/(\s*)(\S+)/g)) {
            this.#gaps.set(this.#key.length, (this.#gaps.get(this.#key.length) ?? "") + gap);
            this.#key += keyOf(word);
        }

        this.#rows = new Set(text.split("\n").flatMap((line) => (line.includes("\t") ? keyOf(line) : [])));
    }

    /** Whether this text is a line with tabs. */
    hasRow(text: string): boolean {
        return this.#rows.size > 0 && this.#rows.has(keyOf(text));
    }

    /** The whitespace before the words of the next line, as far as they are found. */
    gapsBefore(runs: readonly Run[]): Map<Run, string> {
        const words = runs.filter(({ source }) => keyOf(source));
        if (words.length === 0 || !this.#key) return new Map();

        const start = this.#find(words.map(({ source }) => keyOf(source)).join(""));
        if (start === null) return this.#gapsInPairs(words);
        this.joinsWords ||= start === this.#position && !this.#gaps.has(start);

        const gaps = new Map<Run, string>();
        this.#position = start;
        for (const word of words) {
            gaps.set(word, this.#gaps.get(this.#position) ?? "");
            this.#position += keyOf(word.source).length;
        }
        return gaps;
    }

    /** Whether the plain text has letters or digits that are neither converted nor left out on purpose. */
    hasMoreThan(converted: string, leftOut: string): boolean {
        const counts = new Map<string, number>();
        for (const letter of lettersOf(converted + leftOut)) counts.set(letter, (counts.get(letter) ?? 0) + 1);

        const own = lettersOf(this.text.replace(ADDITIONS, ""));
        let shared = 0;
        for (const letter of own) {
            const count = counts.get(letter) ?? 0;
            counts.set(letter, count - 1);
            if (count > 0) shared++;
        }

        return shared < own.length && shared >= lettersOf(converted).length * SHARED_MIN;
    }

    /** For a line of which the plain text has more or less. */
    #gapsInPairs(words: readonly Run[]): Map<Run, string> {
        const gaps = new Map<Run, string>();
        for (const [index, word] of words.entries()) {
            const previous = words[index - 1];
            if (!previous) continue;

            const left = keyOf(previous.source);
            const right = keyOf(word.source);
            const start = this.#find(left + right);

            if (start !== null) {
                this.#position = start + left.length;
                gaps.set(word, this.#gaps.get(this.#position) ?? "");
            } else if (formNumber(previous, word) && (this.#find(left) ?? this.#find(right)) !== null)
                gaps.set(word, " ");
        }
        return gaps;
    }

    #find(key: string): number | null {
        for (const from of [this.#position, Math.max(0, this.#position - REACH)]) {
            const found = this.#key.slice(from, from + REACH + key.length).indexOf(key);
            if (found >= 0) return from + found;
        }
        return null;
    }
}

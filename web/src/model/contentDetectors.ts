/**
 * Finds card numbers, IBANs, AHV numbers, numbers of a format, and words in a text (docs/reference/record-formats.md). Pure.
 *
 * A text is split into tokens once. Each detector starts at each token and reads a limited number of characters from
 * there, so the time grows linearly with the text. No regular expression is built from a rule.
 */

/** A run of letters and digits. */
interface Token {
    text: string;
    /** What is between it and the previous token. */
    gap: string;
    /** Whether the gap can be within a number. */
    continues: boolean;
}

export type Tokens = readonly Token[];

/** Returns the first match as people would write it, or null. */
export type Detector = (tokens: Tokens) => string | null;

/** What people write between the groups of one number. Line breaks, tabs and commas separate different numbers. */
const SEPARATOR = /^[ \-./_]{1,3}$/;
const DIGITS = /^\d+$/;
const DECIMAL_DIGIT = /\p{Nd}/u;

/** Unicode lists the digits of every script from 0 to 9, in runs of ten. */
function digitValue(code: number): number {
    let first = code;
    while (DECIMAL_DIGIT.test(String.fromCodePoint(first - 1))) first -= 1;
    return (code - first) % 10;
}

/** One character at a time, because normalising a long run of accents takes quadratic time. */
function foldCharacter(character: string): string {
    if (DECIMAL_DIGIT.test(character)) return String(digitValue(character.codePointAt(0)!));
    if (/[\p{Pd}\u2212]/u.test(character)) return "-";
    return character
        .normalize("NFKD")
        .toUpperCase()
        .replace(/[\p{M}\p{Cf}]/gu, "");
}

/** Ignores case, accents and invisible characters, and reads the digits of all scripts. */
export function tokenise(text: string): Tokens {
    const known = new Map<string, string>();
    const folded = text.replace(/\P{ASCII}/gu, (character) => {
        if (!known.has(character)) known.set(character, foldCharacter(character));
        return known.get(character)!;
    });
    const plain = folded.toUpperCase();
    const tokens: Token[] = [];
    let end = 0;
    for (const { 0: word, index } of plain.matchAll(/[\p{L}\p{N}]+/gu)) {
        const gap = plain.slice(end, index);
        tokens.push({ text: word, gap, continues: SEPARATOR.test(gap) });
        end = index + word.length;
    }
    return tokens;
}

/** The tokens from `start` on that belong together and have exactly `length` characters, or null. */
function groupsAt(tokens: Tokens, start: number, length: number): Tokens | null {
    let count = 0;
    for (let at = start; at < tokens.length; at += 1) {
        const { text, continues } = tokens[at]!;
        count += text.length;
        if (count > length || (at > start && !continues)) return null;
        if (count === length) return tokens.slice(start, at + 1);
    }
    return null;
}

const compact = (groups: Tokens): string => groups.map(({ text }) => text).join("");
const layoutOf = (groups: Tokens): string => groups.map(({ text }) => text.length).join(" ");
const written = (groups: Tokens): string => groups.map(({ text, gap }, at) => (at > 0 ? gap : "") + text).join("");

function firstMatch(tokens: Tokens, matchAt: (tokens: Tokens, start: number) => Tokens | null): string | null {
    for (let start = 0; start < tokens.length; start += 1) {
        const groups = matchAt(tokens, start);
        if (groups) return written(groups);
    }
    return null;
}

/** The countries of the IBAN registry (ISO 13616), by the length of their numbers. */
const IBAN_COUNTRIES: Record<number, string> = {
    15: "NO",
    16: "BE",
    18: "DK FI FK FO GL NL SD",
    19: "MK SI",
    20: "AT BA EE KZ LT LU MN XK",
    21: "CH HR LI LV",
    22: "BG BH CR DE GB GE IE ME RS VA",
    23: "AE GI IL IQ OM SO TL",
    24: "AD CZ ES MD PK RO SA SE SK TN VG",
    25: "LY PT ST",
    26: "IS TR",
    27: "BI DJ FR GR IT MC MR SM",
    28: "AL AZ BY CY DO GT HN HU LB NI PL SV",
    29: "BR EG PS QA UA",
    30: "JO KW MU YE",
    31: "MT SC",
    32: "LC",
    33: "RU",
};
const IBAN_LENGTHS = new Map(
    Object.entries(IBAN_COUNTRIES).flatMap(([length, codes]) => codes.split(" ").map((code) => [code, Number(length)])),
);

function ibanAt(tokens: Tokens, start: number): Tokens | null {
    const length = IBAN_LENGTHS.get(tokens[start]!.text.slice(0, 2));
    const groups = length ? groupsAt(tokens, start, length) : null;
    const iban = groups ? compact(groups) : "";
    // At least half of an IBAN are digits. A sentence that starts with "at 10" has fewer.
    if (!/^[A-Z]{2}\d\d[A-Z\d]+$/.test(iban) || iban.replace(/\D/g, "").length < iban.length / 2) return null;
    let rest = 0;
    for (const sign of iban.slice(4) + iban.slice(0, 4)) {
        const value = Number.parseInt(sign, 36);
        rest = (rest * (value > 9 ? 100 : 10) + value) % 97;
    }
    return rest === 1 ? groups : null;
}

export const findIban: Detector = (tokens) => firstMatch(tokens, ibanAt);

/** How the numbers of each length start. Those with 13 digits are no longer issued, and look like bar codes. */
const CARD_ISSUERS: readonly (readonly [length: number, start: RegExp])[] = [
    [19, /^(4|5[0678]|6)/],
    [16, /^(222[1-9]|22[3-9]|2[3-6]|27[01]|2720|35|4|5[0-8]|6)/],
    [15, /^3[47]/],
    [14, /^3(0[0-5]|[68])/],
];
/** The groups in which cards are printed or typed. Dates, phone numbers and payment references have others. */
const CARD_LAYOUTS = new Set(["4 4 4 4", "4 4 4 4 3", "4 4 4 3", "4 4 4 2", "4 6 5", "4 6 4", "8 8"]);

/** The Luhn algorithm (ISO/IEC 7812). */
function hasCardCheckDigit(digits: string): boolean {
    let sum = 0;
    for (const [at, digit] of [...digits].reverse().entries()) {
        const value = Number(digit) * (at % 2 === 0 ? 1 : 2);
        sum += value > 9 ? value - 9 : value;
    }
    return sum % 10 === 0;
}

function cardAt(tokens: Tokens, start: number): Tokens | null {
    const { text, gap } = tokens[start]!;
    if (text.length < 4 || !DIGITS.test(text) || gap.endsWith("+")) return null;
    // The decimal places of a measurement.
    if (gap === "." && DIGITS.test(tokens[start - 1]?.text ?? "")) return null;
    for (const [length, issuer] of CARD_ISSUERS) {
        const groups = issuer.test(text) ? groupsAt(tokens, start, length) : null;
        if (!groups) continue;
        const hasLayout = groups.length === 1 || CARD_LAYOUTS.has(layoutOf(groups));
        if (hasLayout && DIGITS.test(compact(groups)) && hasCardCheckDigit(compact(groups))) return groups;
    }
    return null;
}

export const findCardNumber: Detector = (tokens) => {
    // The middle of an IBAN can look like a card number.
    let ibanEnd = 0;
    return firstMatch(tokens, (_, start) => {
        if (start >= ibanEnd) ibanEnd = start + (ibanAt(tokens, start)?.length ?? 0);
        return start < ibanEnd ? null : cardAt(tokens, start);
    });
};

const AHV_LENGTH = 13;
const AHV_LAYOUTS = new Set(["13", "3 4 4 2", "3 10", "3 8 2", "3 4 6", "4 4 4 1"]);

/** An AHV number is an EAN-13 that starts with the country code of Switzerland. */
function ahvNumberAt(tokens: Tokens, start: number): Tokens | null {
    const groups = tokens[start]!.text.startsWith("756") ? groupsAt(tokens, start, AHV_LENGTH) : null;
    if (!groups || !AHV_LAYOUTS.has(layoutOf(groups)) || !DIGITS.test(compact(groups))) return null;
    const sum = [...compact(groups)].reduce((sum, digit, at) => sum + Number(digit) * (at % 2 === 0 ? 1 : 3), 0);
    return sum % 10 === 0 ? groups : null;
}

export const findAhvNumber: Detector = (tokens) => firstMatch(tokens, ahvNumberAt);

const FORMAT_DIGITS_MIN = 5;

/** The same condition as on the server. */
export function isValidFormat(format: string): boolean {
    return /^[A-Za-z\d#? \-./]{1,40}$/.test(format) && format.replace(/[^#\d]/g, "").length >= FORMAT_DIGITS_MIN;
}

const fits = (sign: string, character: string): boolean =>
    sign === character ||
    (sign === "#" && character >= "0" && character <= "9") ||
    (sign === "?" && character >= "A" && character <= "Z");

/**
 * `#` is a digit and `?` a letter. A text may have a separator only where the format has one, or between a letter and a
 * digit. Otherwise eight digits would match every date.
 */
function formatMatcher(format: string): (tokens: Tokens, start: number) => Tokens | null {
    const parts = format.toUpperCase().match(/[#\d]+|[?A-Z]+/g) ?? [];
    const signs = parts.join("");
    const breaks = new Set(parts.map((_, at) => parts.slice(0, at + 1).join("").length));
    const hasLetters = /[?A-Z]/.test(signs);
    return (tokens, start) => {
        const groups = fits(signs.charAt(0), tokens[start]!.text[0]!) ? groupsAt(tokens, start, signs.length) : null;
        if (!groups) return null;
        let at = 0;
        for (const { text } of groups) {
            for (const character of text) if (!fits(signs.charAt(at++), character)) return null;
            if (!breaks.has(at)) return null;
        }
        return hasLetters || !continuesNumber(tokens, start, groups.length) ? groups : null;
    };
}

/** Returns true if several groups are only a part of a number, such as a phone number. */
function continuesNumber(tokens: Tokens, start: number, count: number): boolean {
    if (count === 1) return false;
    const { gap } = tokens[start + 1]!;
    const [before, after] = [tokens[start - 1], tokens[start + count]];
    return (
        (tokens[start]!.gap === gap && DIGITS.test(before?.text ?? "")) ||
        (after?.gap === gap && DIGITS.test(after.text))
    );
}

export function formatDetector(formats: readonly string[]): Detector {
    const matchers = formats.map(formatMatcher);
    return (tokens) => matchers.reduce<string | null>((found, one) => found ?? firstMatch(tokens, one), null);
}

/** A node of a trie. A space leads from one word of a phrase to the next. */
interface WordNode {
    next: Map<string, WordNode>;
    /** The term that matches if the word ends here. */
    whole?: string;
    /** The term that matches however the word continues. */
    beginning?: string;
}

function termAt(root: WordNode, tokens: Tokens, start: number): string | null {
    let node: WordNode | undefined = root;
    for (let at = start; node && at < tokens.length; at += 1) {
        for (const character of tokens[at]!.text) {
            node = node.next.get(character);
            if (!node) return null;
            if (node.beginning) return node.beginning;
        }
        if (node.whole) return node.whole;
        node = node.next.get(" ");
    }
    return null;
}

/** Finds whole words and phrases, and returns the term. One that ends with `*` also matches longer words. */
export function wordDetector(terms: readonly string[]): Detector {
    const root: WordNode = { next: new Map() };
    for (const term of terms) {
        let node = root;
        const words = tokenise(term).map(({ text }) => text);
        for (const character of words.join(" ")) {
            if (!node.next.has(character)) node.next.set(character, { next: new Map() });
            node = node.next.get(character)!;
        }
        if (term.endsWith("*")) node.beginning = term.replace(/\*$/, "…");
        else node.whole = term;
    }
    return (tokens) => {
        for (let start = 0; start < tokens.length; start += 1) {
            const term = termAt(root, tokens, start);
            if (term) return term;
        }
        return null;
    };
}

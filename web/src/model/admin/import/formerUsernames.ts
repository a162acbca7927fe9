/** The usernames that imports gave up to version 1.1. A later import has to find those accounts, so this must not change. */

const LONG_CHARS_MAX = 100;

/** Letters that Unicode normalisation does not reduce to ASCII. */
const PLAIN_LETTERS: Record<string, string> = { ß: "ss", ı: "i", ø: "o", ł: "l", đ: "d", æ: "ae", œ: "oe" };

/** German names are written like this where umlauts are not possible. */
const UMLAUTS: Record<string, string> = { ä: "ae", ö: "oe", ü: "ue" };

export function formerUsername(shown: string): string {
    const plain = shown
        .normalize("NFC")
        .replace(/[äöüÄÖÜ]/g, (letter) => UMLAUTS[letter.toLowerCase()]!)
        .normalize("NFD")
        .replace(/\p{M}/gu, "")
        .toLowerCase()
        .replace(/[ßıøłđæœ]/g, (letter) => PLAIN_LETTERS[letter] ?? letter)
        .replace(/^(dr|prof)\.?\s+/u, "");
    const words = plain.split(/[^a-z0-9]+/u).filter(Boolean);
    if (words.length < 2) return words.join("");
    return `${words[0]![0]}.${words.at(-1)}`;
}

export function formerLongUsername(name: string): string {
    return name.split(" ").map(formerUsername).filter(Boolean).join(".").slice(0, LONG_CHARS_MAX);
}

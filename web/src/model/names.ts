/** Displays names that other users have chosen, without allowing them to deceive. */

/** Characters that change the text direction, are invisible, or break lines. */
const DECEPTIVE =
    "[\\u0000-\\u001f\\u007f-\\u009f\\u00ad\\u034f\\u061c\\u115f\\u1160\\u17b4\\u17b5\\u180b-\\u180f\\u200b-\\u200f\\u2028-\\u202e\\u2060-\\u206f\\u3164\\ufeff\\uffa0\\ufff0-\\ufffb\\u{e0000}-\\u{e0fff}]";

const PICTURE = "\\p{Extended_Pictographic}(?:\\ufe0f|\\p{Emoji_Modifier})*";
/** Scripts in which a joiner changes the form or meaning of letters. */
const JOINING = [
    "Arabic",
    "Syriac",
    "Mongolian",
    "Nko",
    "Devanagari",
    "Bengali",
    "Gurmukhi",
    "Gujarati",
    "Oriya",
    "Tamil",
    "Telugu",
    "Kannada",
    "Malayalam",
    "Sinhala",
    "Khmer",
    "Myanmar",
    "Balinese",
    "Javanese",
]
    .map((script) => `\\p{Script_Extensions=${script}}`)
    .join("");
/** The same characters where they are legitimate: in emoji, flags, Persian, Sinhala, and variants of Han characters. */
const LEGITIMATE = [
    `${PICTURE}(?:\\u200d${PICTURE})+`,
    "\\u{1f3f4}[\\u{e0030}-\\u{e0039}\\u{e0061}-\\u{e007a}]{1,8}\\u{e007f}",
    "\\p{Script=Han}[\\u{e0100}-\\u{e01ef}]",
    "\\p{Script=Mongolian}[\\u180b-\\u180f]",
    // After a right-to-left letter, a direction mark keeps punctuation in place, and cannot affect other letters.
    "[\\p{Script=Hebrew}\\p{Script=Arabic}][\\u200e\\u200f\\u061c]",
    `[${JOINING}][\\u200c\\u200d]`,
].join("|");
const DECEPTIVE_OR_LEGITIMATE = new RegExp(`(${LEGITIMATE})|${DECEPTIVE}`, "gu");

const NAME_LENGTH_MAX = 100;
/** More combining marks would cover the lines above and below. */
const MARKS = /(\p{M}{6})\p{M}+/gu;

/** Removes deceptive characters, except where they are legitimate. */
export function withoutDeceptive(text: string): string {
    return text.replace(DECEPTIVE_OR_LEGITIMATE, "$1");
}

/**
 * A name on one line, without deceptive characters and with a limited length. Returns the fallback if nothing remains.
 */
export function cleanName(name: string | null | undefined, fallback: string, most = NAME_LENGTH_MAX): string {
    const clean = withoutDeceptive(joinLines((name ?? "").slice(0, 10 * most)))
        .replace(/\s+/gu, " ")
        .trim();
    const calm = clean.replace(MARKS, "$1");
    if (!/[^\s\u200c-\u200f\u061c]/u.test(calm)) return fallback;
    return shorten(calm, most);
}

/** Like `cleanName`, but keeps the first line breaks. */
export function cleanLines(text: string, most: number, linesMax: number): string {
    const lines = text.slice(0, 10 * most).split(/\n\s*/);
    const parts = [...lines.slice(0, linesMax - 1), lines.slice(linesMax - 1).join("\n")];
    const cleaned = parts
        .map((line) => cleanName(line, "", most))
        .filter(Boolean)
        .join("\n");
    return shorten(cleaned, most);
}

/** Numbers on two lines must not look like one: "Room 1" and "200 mg". */
function joinLines(text: string): string {
    return text.replace(/(\d)[ \t\r]*\n\s*(?=\d)/g, "$1 ↵ ").replace(/[\t-\r\u0085\u2028\u2029]/g, " ");
}

/** Cuts a text after `most` characters as users see them, and marks the cut. */
export function shorten(text: string, most: number): string {
    const chars = text.length > most ? graphemes(text) : [];
    return chars.length > most ? `${chars.slice(0, most - 1).join("")}…` : text;
}

/** The text in characters as users see them. */
function graphemes(text: string): string[] {
    if (!("Segmenter" in Intl)) return [...text];
    return Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment);
}

/** For example "anna" for "@anna:example.org". */
export function localpart(userId: string): string {
    const found = /^[@#!]([^:]+)/u.exec(userId);
    return cleanName(found?.[1] ?? userId, userId);
}

/** At most two letters, for avatars without an image. */
export function initials(name: string): string {
    // People with the same name are shown with their department or id, and guests with a mark.
    const plain = name.replace(/ \(.+\)( #\w+)?/gu, "");
    const words = plain.split(/[\s\-_.,/]+/u).filter((word) => /[\p{L}\p{N}]/u.test(word));
    const firstOf = (word: string | undefined): string => /[\p{L}\p{N}]/u.exec(word ?? "")?.[0] ?? "";
    const one = firstOf(words[0]);
    if (words.length > 1) {
        // Titles are ignored.
        const start = /^(dr|prof|med)$/iu.test(words[0] ?? "") && words.length > 2 ? 1 : 0;
        return (firstOf(words[start]) + firstOf(words.at(-1))).toUpperCase();
    }
    const second = /[\p{L}\p{N}]/gu;
    const chars = (words[0] ?? "").match(second) ?? [];
    return (one + (chars[1] ?? "")).toUpperCase();
}

/** One of twelve colours, the same on every device. */
export function hue(id: string): number {
    let hash = 0x811c9dc5;
    for (const byte of new TextEncoder().encode(id)) {
        hash ^= byte;
        hash = Math.imul(hash, 0x01000193) >>> 0;
    }
    return 15 + 30 * (hash % 12);
}

/** The account that sends alerts. Its messages state their severity themselves, and it takes no calls. */
export const isAlertService = (userId: string | null | undefined): boolean => !!userId?.startsWith("@_alerts:");

/** Only the own server reserves a prefix. */
const hasPrefix =
    (prefix: string) =>
    (userId: string, ownUserId: string): boolean =>
        userId.startsWith(prefix) && userId.slice(userId.indexOf(":")) === ownUserId.slice(ownUserId.indexOf(":"));

/** Webhooks and slash commands write as members that have no account. */
export const isHook = hasPrefix("@_hook_");
/** Guests of a meeting have one device, and the server marks their names. */
export const isGuest = hasPrefix("@_guest_");

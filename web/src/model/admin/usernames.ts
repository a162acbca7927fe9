/** Derives usernames from names. They are permanent, so they keep the whole surname: "l.ndiaye", "a.vonarx", "e.meier-roth". */
import { foldCase, transcribeUmlauts } from "../folding.ts";

const HONORIFICS =
    /^((mr|mrs|ms|miss|mx|herr|frau|m|mme|mlle|monsieur|madame|sig|sig\.ra|signora?|dr|dre|dott|dott\.ssa|prof|pd|med|phil|dipl|ing)(\.\s*|\s+|$))+$/i;
const HONORIFIC_CHARS_MAX = 40;

export const SUFFIX = /^(jr|sr|jun|sen|ii|iii|iv|md|phd|rn|mba|msc|bsc|mph|fmh|esq)$/i;
export const PARTICLE = /^(von|van|vom|zu|zur|der|den|de|del|della|dal|dalla|di|da|dos|du|des|la|le|lo|el|al)$/i;

/** These begin a surname, too, but are too ambiguous to decide the order of a name. */
const FURTHER_PARTICLE = /^(do|das|dei|degli|delle|los|las|ter|ten|zum|mc|mac|st|saint|bin|ibn|abu)$/;

export function isHonorific(text: string): boolean {
    return text.length < HONORIFIC_CHARS_MAX && HONORIFICS.test(text);
}

/** The words of a name in ASCII, without titles. Apostrophes are left out, and hyphens remain. */
export function usernameWords(name: string): string[] {
    const plain = foldCase(transcribeUmlauts(name))
        .replace(/(?<=\S) *[([][^()[\]]*[)\]]/g, "")
        // "D' Angelo" and "Ó Briain" are one word each.
        .replace(/(?<=\b[a-z])' +|(?<= o) +/g, "")
        .replaceAll("'", "")
        .replace(/^(dr|prof)\.?\s+/, "");
    const words: string[] = plain.match(/[a-z0-9]+(-[a-z0-9]+)*/g) ?? [];

    // "M. Dupont" and "Amartya Sen" are whole names.
    while (words.length > 2 && isHonorific(words[0]!)) words.shift();
    while (words.length > 2 && SUFFIX.test(words.at(-1)!)) words.pop();
    return words;
}

/** Derives a valid username from a display name; an empty one if it has no Latin letters. */
export function proposeUsername(shown: string): string {
    const words = usernameWords(shown);
    if (words.length < 2) return words.join("");

    const isParticle = (word: string): boolean => PARTICLE.test(word) || FURTHER_PARTICLE.test(word);
    let surnameAt = words.length - 1;
    while (surnameAt > 1 && isParticle(words[surnameAt - 1]!)) surnameAt--;

    return `${words[0]![0]}.${words.slice(surnameAt).join("")}`;
}

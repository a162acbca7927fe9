/** The language of a person, as staff lists write it: a tag, an abbreviation or a name. */

const SPELLINGS: Record<string, RegExp> = {
    en: /^(e|en|eng|engl|english|englisch|anglais|inglese)$/,
    de: /^(d|de|dt|deu|ger|german|deutsch|allemand|tedesco)$/,
    fr: /^(f|fr|fra|fre|frz|franz|french|franz(ö|oe)sisch|fran[çc]ais|francese)$/,
    it: /^(i|it|ita|ital|italian|italienisch|italien|italiano)$/,
};

/** Returns the code of the cell's first language, if alerts exist in it. */
export function readLanguage(cell: string): string | undefined {
    const word = /\p{L}+/u.exec(cell.normalize().toLowerCase())?.[0] ?? "";
    return Object.entries(SPELLINGS).find(([, spellings]) => spellings.test(word))?.[0];
}

/** Finds the sections of the manual that contain all words of a query. Pure. */

export interface ManualPage {
    name: string;
    html: string;
}

export interface Section {
    /** The id of its heading. */
    id: string;
    page: string;
    heading: string;
    text: string;
}

const RESULTS_MAX = 40;
const EXCERPT_BEFORE = 60;
const EXCERPT_LENGTH = 220;

/** "email" finds "e-mail". */
const fold = (text: string): string => text.toLowerCase().replaceAll("-", "");

/** "invite" finds "inviting". */
const stem = (word: string): string => word.replace(/(?<=.{4})(ing|ed|es|e|s)$/, "");

/** Headings count most. The text of a result is the part around its first match. */
export function search(sections: readonly Section[], query: string): Section[] {
    const words = (fold(query).match(/[\p{L}\p{N}_]+/gu) ?? []).map(stem);
    const found = sections.flatMap((section) => {
        const [page, heading, text] = [fold(section.page), fold(section.heading), fold(section.text)];
        const scores = words.map(
            (word) =>
                (heading.includes(word) ? 10 : 0) +
                (page.includes(word) ? 5 : 0) +
                Math.min(text.split(word).length - 1, 4),
        );
        if (words.length === 0 || scores.includes(0)) return [];
        const start = Math.max(0, section.text.toLowerCase().indexOf(words[0] ?? "") - EXCERPT_BEFORE);
        const excerpt = `${start > 0 ? "…" : ""}${section.text.slice(start, start + EXCERPT_LENGTH)}…`;
        return [{ score: scores.reduce((sum, score) => sum + score), section: { ...section, text: excerpt } }];
    });
    return found
        .sort((one, other) => other.score - one.score)
        .slice(0, RESULTS_MAX)
        .map(({ section }) => section);
}

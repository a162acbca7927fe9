/** Finds the sections of the manual that contain all words of a query. Pure. */

export interface Section {
    /** The address of its heading. */
    id: string;
    /** The title of its page. */
    page: string;
    heading: string;
    text: string;
}

const RESULTS_MAX = 40;
const EXCERPT_BEFORE = 60;
const EXCERPT_LENGTH = 220;

const HEADING_SCORE = 12;
const TITLE_SCORE = 5;
/** A word that is not in the heading counts one for each occurrence in the text. */
const TEXT_SCORE_MAX = 4;

/** These pages rank below a task that names a word in a heading, and above one that only mentions it. */
const REFERENCE = /^\/(reference|measurements)\/|\/index\//;
const REFERENCE_WEIGHT = 0.4;

/** "How do I restore a backup" finds the same as "restore backup". */
const STOP_WORDS = new Set(["a", "an", "the", "to", "of", "how", "do", "i", "my"]);

/** "port" does not find "report", and "email" finds "e-mail". */
const patternOf = (word: string): RegExp => new RegExp(`(?<![a-z])${[...word].join("-?")}`, "gi");

/** "invite" finds "inviting". */
const stem = (word: string): string => word.replace(/(?<=.{4})(ing|ed|es|e|s)$/, "");

/** Returns 0 unless each pattern occurs. */
function scoreOf({ id, page, heading, text }: Section, patterns: readonly RegExp[]): number {
    const scores = patterns.map((pattern) => {
        const inText = Math.min(text.match(pattern)?.length ?? 0, TEXT_SCORE_MAX);
        return (page.match(pattern) ? TITLE_SCORE : 0) + (heading.match(pattern) ? HEADING_SCORE : inText);
    });
    if (scores.includes(0)) return 0;

    const weight = REFERENCE.test(id) ? REFERENCE_WEIGHT : 1;
    return weight * scores.reduce((sum, score) => sum + score, 0);
}

function excerpt(text: string, patterns: readonly RegExp[]): string {
    const match = patterns.map((pattern) => text.search(pattern)).find((index) => index >= 0) ?? 0;
    const start = match > EXCERPT_BEFORE ? text.lastIndexOf(" ", match - EXCERPT_BEFORE) + 1 : 0;
    const end = start + EXCERPT_LENGTH;
    return `${start > 0 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
}

/** A task is listed once, with its best section. The text of a result is the part around its first match. */
export function search(sections: readonly Section[], query: string): Section[] {
    const typed: string[] =
        query
            .toLowerCase()
            .replaceAll("-", "")
            .match(/[\p{L}\p{N}_]+/gu) ?? [];
    const meaningful = typed.filter((word) => !STOP_WORDS.has(word));
    const patterns = (meaningful.length > 0 ? meaningful : typed).map(stem).map(patternOf);

    const ranked = sections
        .map((section) => ({ section, score: scoreOf(section, patterns) }))
        .filter(({ score }) => score > 0)
        .sort((one, other) => other.score - one.score);

    const results = new Map<string, Section>();
    for (const { section } of ranked) {
        const key = REFERENCE.test(section.id) ? section.id : section.page;
        if (!results.has(key)) results.set(key, { ...section, text: excerpt(section.text, patterns) });
        if (results.size === RESULTS_MAX) break;
    }
    return [...results.values()];
}

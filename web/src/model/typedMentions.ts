/** Whom somebody means by "@Noémie" without having chosen a suggestion. Pure. */
import { foldCase } from "./folding.ts";
import { mentionAt, mentionStarts, mentionText, NOBODY, type Mention } from "./mentions.ts";
import { localpart } from "./names.ts";

/** A name after "@" that fits nobody, or several people. */
export interface UnclearMention {
    from: number;
    to: number;
    /** With the "@". */
    text: string;
    candidates: readonly Mention[];
}

export interface TypedMentions {
    mentions: readonly Mention[];
    unclear: readonly UnclearMention[];
}

export interface MentionContext {
    /** The members of the room but the author, with the names that are shown. */
    members: readonly Mention[];
    /** If members are missing, no name is known to be unique. */
    isComplete: boolean;
    /** "@Anna Keller" does not mean the only Anna of the room if Anna Keller works elsewhere. */
    colleagues: readonly Mention[];
    /** Suggestions that the author has chosen. */
    chosen: readonly Mention[];
    /** The ids that the message mentioned before this edit. */
    earlier: readonly string[];
}

interface Entry {
    person: Mention;
    username: string;
    words: string[];
    /** Without titles and particles, such as "Dr" and "von". */
    names: string[];
    /** What is in brackets after the name: the department or id of a namesake. */
    detail: string;
}

const WORDS = /[\p{L}\p{N}][\p{L}\p{M}\p{N}]*(?:(?!['’]s(?![\p{L}\p{N}]))[-.'’_][\p{L}\p{M}\p{N}]+)*/gu;
const USER_ID = /^@[^\s:@]+:[\w.-]*\w(?::\d+)?/u;
const DETAIL = /^(.+?) \((.+)\)$/u;
const TYPED_DETAIL = /^ \(([^()\n]+)\)/u;
const TITLE = /^(?:dr|dre|dott|prof|pd|med|frau|herr|mme|mrs?|ms|\p{L})$/u;
const PARTICLE = /^(?:d[aeiou]s?|del|della|de[nr]|l[ae]|v[ao]n|[ae]l|zu)$/u;
const NAME_WORDS_MAX = 6;
const NAME_LENGTH_MAX = 300;
/** A pasted log must not block the page. */
const TYPED_NAMES_MAX = 100;
const CANDIDATES_MAX = 4;
/** A mistyped name still has its first letters. */
const STEM_LENGTH = 3;

const keyOf = (word: string): string => foldCase(word).replace(/[^\p{L}\p{N}]/gu, "");

function entryOf(person: Mention): Entry {
    const [, name = person.name, detail = ""] = DETAIL.exec(person.name) ?? [];
    const words = (name.match(WORDS) ?? []).map(keyOf);
    const names = words.filter((word) => !TITLE.test(word) && !PARTICLE.test(word));

    return { person, username: foldCase(localpart(person.id)), words, names, detail: keyOf(detail) };
}

const indexes = new WeakMap<readonly Mention[], Entry[]>();

function indexOf(people: readonly Mention[]): Entry[] {
    if (!indexes.has(people)) indexes.set(people, people.map(entryOf));
    return indexes.get(people)!;
}

/** The words after the "@" that begins `rest`, as far as they can belong to one name. */
function wordsAfter(rest: string): { key: string; end: number }[] {
    const words: { key: string; end: number }[] = [];

    for (const { 0: word, index } of rest.matchAll(WORDS)) {
        const last = words.at(-1);
        const gap = rest.slice(last?.end ?? 1, index);
        // A dot ends the sentence, except after a title or an initial.
        const isJoined = last ? (TITLE.test(last.key) ? /^\.?[^\S\n]+$/ : /^[^\S\n]+$/).test(gap) : gap === "";
        if (!isJoined || words.length === NAME_WORDS_MAX) break;

        words.push({ key: keyOf(word), end: index + word.length });
    }

    return words;
}

/** The people who have all these words in their name. */
function named(entries: readonly Entry[], keys: readonly string[]): Entry[] {
    const isWhole = ({ words }: Entry): boolean => words.length === keys.length;
    const fitting = entries.filter(
        (one) => keys.every((key) => one.words.includes(key)) && (isWhole(one) || one.names.includes(keys.at(-1)!)),
    );

    // "Maria Silva" is not Maria Silva Costa if there is a Maria Silva.
    return keys.length > 1 && fitting.some(isWhole) ? fitting.filter(isWhole) : fitting;
}

/** The longest name at the beginning of `rest`, and the members whom it fits. Null if no name follows the "@". */
function longestName(rest: string, context: MentionContext): { length: number; fitting: Entry[] } | null {
    const members = indexOf(context.members);
    const id = USER_ID.exec(rest)?.[0] ?? "";
    const byId = members.filter(({ person }) => person.id === id);
    if (byId.length > 0 || id.includes(".", id.indexOf(":"))) return { length: id.length, fitting: byId };

    const words = wordsAfter(rest);
    for (let count = words.length; count > 1; count--) {
        const keys = words.slice(0, count).map(({ key }) => key);
        if (new Set(keys).size < count) continue;

        const fitting = named(members, keys);
        const isKnown = fitting.length > 0 || named(indexOf(context.colleagues), keys).length > 0;
        if (isKnown) return { length: words[count - 1]!.end, fitting };
    }

    const [first] = words;
    if (!first) return null;

    const username = foldCase(rest.slice(1, first.end));
    // "@14h" and "@2 mg" say "at".
    const isNumber = /^\p{N}/u.test(first.key);
    const byName = new Set(isNumber ? [] : named(members, [first.key]));
    const fitting = members.filter((one) => byName.has(one) || one.username === username);

    return isNumber && fitting.length === 0 ? null : { length: first.end, fitting };
}

/** Like `longestName`, but a department or id in brackets, or the message before its edit, decides between namesakes. */
function narrowedName(rest: string, context: MentionContext): { length: number; fitting: Entry[] } | null {
    const found = longestName(rest, context);
    if (!found) return null;

    const [brackets = "", detail = ""] = TYPED_DETAIL.exec(rest.slice(found.length)) ?? [];
    const detailed = found.fitting.filter(
        (one) => brackets && (one.detail === keyOf(detail) || one.person.id === detail),
    );
    if (detailed.length === 1) return { length: found.length + brackets.length, fitting: detailed };

    const earlier = found.fitting.filter(({ person }) => context.earlier.includes(person.id));
    return earlier.length === 1 ? { ...found, fitting: earlier } : found;
}

/** Members with a name that begins like one of the typed words, the closest first. */
function similar(members: readonly Entry[], typed: string): Entry[] {
    const keys = (typed.match(WORDS) ?? []).map(keyOf);
    const beginning = (length?: number): Entry[] =>
        members.filter((one) =>
            [...one.names, one.username].some((name) => keys.some((key) => name.startsWith(key.slice(0, length)))),
        );

    return [...new Set([...beginning(), ...beginning(STEM_LENGTH)])];
}

export function findMentions(text: string, context: MentionContext): TypedMentions {
    const mentions = [...context.chosen];
    const unclear: UnclearMention[] = [];
    let end = 0;

    for (const from of mentionStarts(text).slice(0, TYPED_NAMES_MAX)) {
        if (from < end) continue;

        const found = narrowedName(text.slice(from, from + NAME_LENGTH_MAX), context);
        const typed = text.slice(from, from + (found?.length ?? 0));
        const id = found?.fitting.length === 1 ? found.fitting[0]!.person.id : null;
        const isClear = id !== null && (context.isComplete || typed === id || context.earlier.includes(id));
        const chosen = mentionAt(text, from, context.chosen);

        if (chosen && !(isClear && typed.length > mentionText(chosen).length)) {
            end = from + mentionText(chosen).length;
            continue;
        }

        end = from + typed.length;
        if (isClear) mentions.push({ id, name: typed.slice(1) });
        else if (found) {
            const close = found.fitting.length > 0 ? found.fitting : similar(indexOf(context.members), typed);
            const candidates = close.slice(0, CANDIDATES_MAX).map(({ person }) => person);
            unclear.push({ from, to: end, text: typed, candidates });
        }
    }

    const nobody = unclear.map((one) => ({ id: NOBODY, name: one.text.slice(1) }));
    return { mentions: [...mentions, ...nobody], unclear };
}

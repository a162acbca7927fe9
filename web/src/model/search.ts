/** The search index of decrypted messages, in memory. Pure. */
import { foldCase, isSearchable, patternOf, spellingsOf, transcribeUmlauts } from "./folding.ts";

export type HitKind = "text" | "file" | "picture" | "voice" | "poll";

export interface SearchDoc {
    /** The event id. */
    id: string;
    room: string;
    sender: string;
    at: number;
    text: string;
    kind: HitKind;
    /** The time of the last edit; 0 if there was none. */
    edit: number;
}

export interface SearchQuery {
    words: string;
    /** Null searches all rooms. */
    room: string | null;
    /** Excludes older messages. */
    since: number;
    limit: number;
}

export interface SearchResult {
    hits: SearchDoc[];
    total: number;
}

export const DOCS_MAX = 100_000;
/** An event cannot contain more. */
const TEXT_MAX = 65_536;
/** Of all texts together: 100,000 messages of 400 characters. The oldest are removed first. */
const CHARS_MAX = 40_000_000;
const WORDS_MAX = 12;

/** The search terms: words, and phrases in quotation marks. */
export function searchWords(typed: string): string[] {
    const found: string[] = [];
    for (const [, quoted, plain] of typed.slice(0, 500).matchAll(/["“«„]([^"”»“]+)["”»“]|(\S+)/gu)) {
        const word = foldCase((quoted ?? plain ?? "").trim());
        if (isSearchable(word) && !found.includes(word)) found.push(word);
    }
    return found.slice(0, WORDS_MAX);
}

export interface TextPart {
    text: string;
    hit: boolean;
}

/** Sets `marked` for the characters whose spelling matches one of the words. */
function markMatches(spelled: readonly string[], words: readonly string[], marked: Uint8Array): void {
    // Maps each folded character to the original one.
    let folded = "";
    const from: number[] = [];
    spelled.forEach((char, index) => {
        const one = foldCase(char);
        folded += one;
        for (let count = 0; count < one.length; count++) from.push(index);
    });

    for (const word of words) {
        for (const { index, 0: match } of folded.matchAll(new RegExp(patternOf(word), "gu")))
            marked.fill(1, from[index]!, from[index + match.length - 1]! + 1);
    }
}

/** Splits a text at the matches of `searchWords`, and shortens it around the first one. */
export function highlightedParts(text: string, words: readonly string[], around = 160): TextPart[] {
    const chars = [...text.slice(0, TEXT_MAX)];
    const marked = new Uint8Array(chars.length);
    markMatches(chars, words, marked);

    // The dots of an umlaut can be a character of their own.
    const transcribed = chars.map((char) => (char === "\u0308" ? "e" : transcribeUmlauts(char)));
    if (transcribeUmlauts(text) !== text) markMatches(transcribed, words, marked);

    // Combining accents belong to the previous character.
    for (let index = 1; index < chars.length; index++)
        if (marked[index - 1] && /^\p{M}$/u.test(chars[index]!)) marked[index] = 1;
    const first = marked.indexOf(1);
    const start = first > around ? first - Math.floor(around / 2) : 0;
    const end = Math.min(chars.length, start + around * 3);
    const pieces: TextPart[] = start > 0 ? [{ text: "…", hit: false }] : [];
    for (let index = start; index < end;) {
        const hit = marked[index] === 1;
        let stop = index;
        while (stop < end && (marked[stop] === 1) === hit) stop++;
        pieces.push({ text: chars.slice(index, stop).join(""), hit });
        index = stop;
    }
    if (end < chars.length) pieces.push({ text: "…", hit: false });
    return pieces;
}

interface IndexedDoc {
    doc: SearchDoc;
    folded: string;
}

/** All messages are in memory, so that each search can check all of them. Only the texts are stored, never their folded form. */
export class MessageIndex {
    readonly #docs = new Map<string, IndexedDoc>();
    readonly #removed = new Set<string>();
    #chars = 0;

    constructor(
        private readonly docsMax = DOCS_MAX,
        private readonly charsMax = CHARS_MAX,
    ) {}

    get size(): number {
        return this.#docs.size;
    }

    has(id: string): boolean {
        return this.#docs.has(id) || this.#removed.has(id);
    }

    /** Adds a message or an edit. Only edits by its author are valid. Returns true if something changed. */
    add(doc: SearchDoc): boolean {
        if (this.#removed.has(doc.id)) return false;
        const before = this.#docs.get(doc.id)?.doc;
        if (before && (before.sender !== doc.sender || before.edit === doc.edit)) return false;
        const later = !before || doc.edit > before.edit ? doc : before;
        const at = before ? (doc.edit === 0 ? doc.at : before.at) : doc.at;
        const one = { ...later, at, text: later.text.slice(0, TEXT_MAX) };
        this.#chars += one.text.length - (before?.text.length ?? 0);
        this.#docs.set(doc.id, { doc: one, folded: spellingsOf(one.text).join("\n") });
        if (this.#docs.size > this.docsMax * 1.1 || this.#chars > this.charsMax * 1.1) this.#prune();
        return true;
    }

    remove(id: string): boolean {
        this.#removed.add(id);
        return this.#drop(id);
    }

    removeRoom(room: string): void {
        for (const [id, { doc }] of this.#docs) if (doc.room === room) this.#drop(id);
    }

    find({ words, room, since, limit }: SearchQuery): SearchResult {
        const wanted = searchWords(words).map(patternOf);
        if (wanted.length === 0) return { hits: [], total: 0 };
        const found: SearchDoc[] = [];
        for (const { doc, folded } of this.#docs.values()) {
            if ((room && doc.room !== room) || doc.at < since) continue;
            if (wanted.every((pattern) => pattern.test(folded))) found.push(doc);
        }
        found.sort((a, b) => b.at - a.at);
        return { hits: found.slice(0, limit), total: found.length };
    }

    all(): SearchDoc[] {
        return [...this.#docs.values()].map(({ doc }) => doc);
    }

    removed(): string[] {
        return [...this.#removed];
    }

    #drop(id: string): boolean {
        this.#chars -= this.#docs.get(id)?.doc.text.length ?? 0;
        return this.#docs.delete(id);
    }

    #prune(): void {
        for (const { doc } of [...this.#docs.values()].sort((a, b) => a.doc.at - b.doc.at)) {
            if (this.#docs.size <= this.docsMax && this.#chars <= this.charsMax) return;
            this.#drop(doc.id);
        }
    }
}

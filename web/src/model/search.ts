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
    editId?: string;
    /** It has no text: its key is missing, or an edit has replaced the text, and the new one is not known yet. */
    lacks?: "key" | "edit";
    /** It replaces even a form with a later edit, which the server does not have any more. */
    isCurrent?: boolean;
    /** It may have missed a change. It goes unless it is added again while its room is read. */
    isUnchecked?: boolean;
    /** The name or the topic of a room, which the server has found. */
    isState?: boolean;
}

export interface MessageRef {
    room: string;
    id: string;
}

/** A `MessageChange` without text, or the beginning or the end of reading a room again. */
export type IndexChange =
    | { kind: "edited"; roomId: string; eventId: string; editId: string; sender: string; at: number }
    | { kind: "deleted"; roomId: string; eventId: string }
    | { kind: "expired"; roomId: string; before: number }
    | { kind: "missed" | "checking" | "checked"; roomId: string };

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

/** Whether a search for these words finds a text. */
export function matchesWords(text: string, words: string): boolean {
    const folded = spellingsOf(text).join("\n");

    return searchWords(words).every((word) => patternOf(word).test(folded));
}

interface IndexedDoc {
    doc: SearchDoc;
    folded: string;
}

/** All messages are in memory, so that each search can check all of them. Only the texts are stored, never their folded form. */
export class MessageIndex {
    /** Earlier messages did not fit. */
    prunedBefore = 0;
    /** Counts the texts that were removed or replaced. */
    removals = 0;
    readonly #docs = new Map<string, IndexedDoc>();
    /** The ids of deleted events, which a late page must not bring back. */
    readonly #removed = new Set<string>();
    readonly #byEdit = new Map<string, SearchDoc>();
    readonly #lacking = new Set<SearchDoc>();
    readonly #unchecked = new Set<SearchDoc>();
    #changed = new Set<string>();
    #chars = 0;

    constructor(
        private readonly docsMax = DOCS_MAX,
        private readonly charsMax = CHARS_MAX,
    ) {}

    get size(): number {
        return this.#docs.size - this.#lacking.size;
    }

    get(id: string): SearchDoc | undefined {
        return this.#docs.get(id)?.doc;
    }

    /** Adds a message, unless a later form of it is known. Returns true if something changed. */
    add(doc: SearchDoc): boolean {
        const before = this.get(doc.id);
        if (this.#removed.has(doc.id) || this.#removed.has(doc.editId ?? "") || (before && !replaces(doc, before)))
            return false;

        this.#put(doc.text.length > TEXT_MAX ? { ...doc, text: doc.text.slice(0, TEXT_MAX) } : doc);
        if (this.#docs.size > this.docsMax * 1.1 || this.#chars > this.charsMax * 1.1) this.#prune();
        return true;
    }

    /** Removes a message, or the text that an edit has given it. */
    remove(id: string): void {
        const edited = this.#byEdit.get(id);

        this.#removed.add(id);
        this.#drop(id);
        if (edited) this.#put({ ...edited, text: "", edit: 0, editId: undefined, lacks: "edit" });
    }

    apply(changes: readonly IndexChange[]): void {
        const limits = new Map<string, number>();
        for (const change of changes) {
            if (change.kind === "deleted") this.remove(change.eventId);
            else if (change.kind === "edited") this.#outdate(change);
            else if (change.kind === "checking") this.#doubtLocked(change.roomId);
            else if (change.kind === "checked") this.#dropUnchecked(change.roomId);
            else
                limits.set(
                    change.roomId,
                    Math.max(limits.get(change.roomId) ?? 0, "before" in change ? change.before : Infinity),
                );
        }

        if (limits.size > 0)
            for (const [id, { doc }] of this.#docs) if (doc.at < (limits.get(doc.room) ?? -Infinity)) this.#drop(id);
    }

    /** The messages whose present form has to be added. */
    outdated(): MessageRef[] {
        return [...this.#lacking].flatMap(({ room, id, lacks }) => (lacks === "edit" ? [{ room, id }] : []));
    }

    lockedByRoom(): Record<string, number> {
        const counts: Record<string, number> = {};
        for (const { room, lacks } of this.#lacking) if (lacks === "key") counts[room] = (counts[room] ?? 0) + 1;

        return counts;
    }

    /** The ids of the messages that were added, changed or removed since the last call. */
    takeChanged(): Set<string> {
        const changed = this.#changed;
        this.#changed = new Set();

        return changed;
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

    /** With their keys, they may turn out to be no messages. */
    #doubtLocked(room: string): void {
        for (const doc of [...this.#lacking])
            if (doc.room === room && doc.lacks === "key") this.#put({ ...doc, isUnchecked: true });
    }

    #dropUnchecked(room: string): void {
        for (const doc of [...this.#unchecked]) if (doc.room === room) this.#drop(doc.id);
    }

    #outdate({ roomId, eventId, editId, sender, at }: Extract<IndexChange, { kind: "edited" }>): void {
        const doc = this.get(eventId);
        if (doc?.room !== roomId || doc.sender !== sender || doc.editId === editId || at < doc.edit) return;

        if (!this.#removed.has(editId)) this.#put({ ...doc, text: "", edit: at, editId, lacks: "edit" });
    }

    #put(doc: SearchDoc): void {
        this.#drop(doc.id);
        this.#docs.set(doc.id, { doc, folded: spellingsOf(doc.text).join("\n") });
        this.#chars += doc.text.length;
        this.#changed.add(doc.id);
        if (doc.editId) this.#byEdit.set(doc.editId, doc);
        if (doc.lacks) this.#lacking.add(doc);
        if (doc.isUnchecked) this.#unchecked.add(doc);
    }

    #drop(id: string): void {
        const doc = this.get(id);
        if (!doc) return;

        this.#docs.delete(id);
        this.#chars -= doc.text.length;
        this.#changed.add(id);
        this.#byEdit.delete(doc.editId ?? "");
        this.#lacking.delete(doc);
        this.#unchecked.delete(doc);
        if (doc.text !== "") this.removals += 1;
    }

    #prune(): void {
        for (const { doc } of [...this.#docs.values()].sort((a, b) => a.doc.at - b.doc.at)) {
            if (this.#docs.size <= this.docsMax && this.#chars <= this.charsMax) return;
            this.#drop(doc.id);
            this.prunedBefore = Math.max(this.prunedBefore, doc.at + 1);
        }
    }
}

/** A page that was under way can have an older form. One that was asked for because of an edit is current in any case. */
function replaces(doc: SearchDoc, before: SearchDoc): boolean {
    if (doc.sender !== before.sender) return false;
    if (before.isUnchecked && !doc.isUnchecked) return true;
    if (doc.isCurrent && before.lacks === "edit") return true;
    if (doc.edit !== before.edit) return doc.edit > before.edit;

    const isSame = doc.text === before.text && doc.editId === before.editId && doc.lacks === before.lacks;
    return !isSame && (!doc.lacks || before.lacks === "edit" || doc.editId !== before.editId);
}

// The observer's account of the unique words: which must be there, which must be gone, and what happened to each.
// It shares no code with the client.

/** No word is part of another one, and no text of the client looks like one. */
export const WORD = /zq[a-z]{4}xq/g;
/** Every message has this word too, so that one search lists them all. */
export const COMMON_WORD = "bed";

const LETTERS = "bcdfghklmnprtvw";
const LENGTH = 4;

/** @param {string} text */
export const wordsIn = (text) => new Set(text.match(WORD));

/**
 * A word is "living" at first. When it is withdrawn, it is "leaving" until the reader's device can know that, and then
 * "gone". It is "buried" when the device has shown that it knows: from then on, it must not appear even for a moment.
 *
 * A trace is a piece of the ciphertext of an event or a file. It goes through the same states.
 *
 * @typedef {{ text: string, kind: "word" | "trace", state: string, story: string[], message?: object }} Entry
 */
export class Words {
    /** @type {Map<string, Entry>} */
    #entries = new Map();

    /** Returns a new word. */
    coin(story) {
        const digits = this.#entries.size.toString(LETTERS.length).padStart(LENGTH, "0");
        const text = `zq${[...digits].map((digit) => LETTERS[Number.parseInt(digit, LETTERS.length)]).join("")}xq`;

        return this.#add(text, "word", story);
    }

    trace(text, story) {
        return this.#add(text, "trace", story);
    }

    get(text) {
        return this.#entries.get(text);
    }

    /** @param {string[]} states */
    inState(...states) {
        return [...this.#entries.values()].filter(({ state }) => states.includes(state));
    }

    get withdrawn() {
        return this.inState("gone", "buried");
    }

    isWithdrawn(text) {
        return ["gone", "buried"].includes(this.get(text)?.state);
    }

    /** @param {Entry[]} entries */
    withdraw(entries, how) {
        for (const entry of entries) {
            entry.story.push(how);
            if (entry.state === "living") entry.state = "leaving";
        }
    }

    /** The reader's device can know of these changes, by default of all. */
    deliver(entries = this.inState("leaving")) {
        for (const entry of entries) if (entry.state === "leaving") entry.state = "gone";
    }

    bury() {
        for (const entry of this.inState("gone")) entry.state = "buried";
    }

    #add(text, kind, story) {
        const entry = { text, kind, state: "living", story: [story] };
        this.#entries.set(text, entry);

        return entry;
    }
}

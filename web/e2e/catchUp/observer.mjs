// What was said in a room, and what the reader has seen of it. It shares no code with the client.

export const MAIN = "main";

export class Observer {
    /** All messages, in the order in which the server has accepted them. */
    messages = [];
    /** The number of messages that the reader has read, by main timeline or thread. */
    #read = new Map();
    #readEverywhere = 0;
    /** For each message that was edited after she had read it, the number of messages that precede the edit. */
    #corrections = new Map();

    constructor(roomId, isEncrypted) {
        Object.assign(this, { roomId, isEncrypted });
    }

    /** A message has `id`, `author`, `text`, `scope` and `mentions`. */
    add(message) {
        this.messages.push({ isDeleted: false, ...message });
    }

    /** The reader has seen this message, and so has read its timeline up to it. */
    see(id, isEverywhere = false) {
        const count = this.messages.findIndex((message) => message.id === id) + 1;
        const { scope } = this.messages[count - 1];

        if (isEverywhere) this.#readEverywhere = Math.max(this.#readEverywhere, count);
        else this.#read.set(scope, Math.max(this.#read.get(scope) ?? 0, count));

        // Other apps move their marks past a correction.
        for (const [message, position] of this.#corrections)
            if (count > position && (isEverywhere || message.scope === scope)) this.#corrections.delete(message);
    }

    seeAll() {
        if (this.messages.length > 0) this.see(this.messages.at(-1).id, true);
        this.#corrections.clear();
    }

    edit(message, text) {
        Object.assign(message, { text, isEdited: true });
        if (!this.unread.includes(message)) this.#corrections.set(message, this.messages.length);
    }

    seeCorrection(message) {
        this.#corrections.delete(message);
    }

    /** Returns a complaint unless these ids include each unseen correction of a timeline, and only edited messages. */
    checkCorrections(scope, ids) {
        const unseen = this.existing.filter((one) => one.scope === scope && this.#corrections.has(one));
        const missing = unseen.find(({ id }) => !ids.includes(id));
        const extra = ids.find((id) => !this.existing.some((one) => one.id === id && one.isEdited));

        if (missing) return `the correction "${missing.text}" is not offered`;
        return extra ? `${this.#textOf(extra)} is offered as a correction` : null;
    }

    get existing() {
        return this.messages.filter((message) => !message.isDeleted);
    }

    get threads() {
        return [...new Set(this.existing.map(({ scope }) => scope))].filter((scope) => scope !== MAIN);
    }

    /** A thread begins with its first message. */
    shownIn(scope) {
        return this.existing.filter((message) => message.scope === scope || message.id === scope);
    }

    get unread() {
        const isRead = ({ scope }, index) => index < Math.max(this.#readEverywhere, this.#read.get(scope) ?? 0);

        return this.messages.filter((one, index) => !isRead(one, index) && !one.isDeleted && one.author !== "reader");
    }

    /** Returns a complaint unless these messages follow each other in a timeline, with none missing in between. */
    checkNeighbours(scope, ids) {
        const all = this.shownIn(scope).map(({ id }) => id);
        const deleted = new Set(this.messages.filter((message) => message.isDeleted).map(({ id }) => id));
        const shown = ids.filter((id) => !deleted.has(id));
        const from = all.indexOf(shown[0]);
        const wrong = shown.findIndex((id, index) => all[from + index] !== id);

        return wrong === -1 ? null : `${this.#textOf(shown[wrong])} is shown after ${this.#textOf(shown[wrong - 1])}`;
    }

    /** Returns a complaint unless the reader's receipts cover exactly what she has read. `events` are ids, in order. */
    checkReceipts(receipts, events) {
        const isCovered = ({ id, scope }) =>
            receipts.some(
                (one) => [undefined, scope].includes(one.scope) && events.indexOf(one.eventId) >= events.indexOf(id),
            );
        const unread = new Set(this.unread);
        const wrong = this.existing.find((one) => one.author !== "reader" && isCovered(one) === unread.has(one));

        return wrong
            ? `"${wrong.text}" was ${unread.has(wrong) ? "never on the screen" : "read"}, unlike the server says`
            : null;
    }

    #textOf(id) {
        return `"${this.messages.find((message) => message.id === id)?.text ?? id}"`;
    }
}

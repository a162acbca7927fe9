// The ward with unique words: what the colleagues write, and how it is withdrawn. Each deed is entered in the account.
import { createCipheriv, createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import { program, run, until } from "../harness.mjs";
import { SYNC_EVENTS_MAX } from "./front.mjs";
import { MAIN } from "./observer.mjs";
import { Ward } from "./ward.mjs";
import { COMMON_WORD, Words } from "./words.mjs";

const ROOM_NAMES = ["Ward", "Isolation", "Kitchen"];
const EDIT_SHARE = 0.6;
/** The length of a trace, which is taken from the middle of a ciphertext. */
const TRACE_LENGTH = 32;
const PIXEL = Buffer.from(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==",
    "base64",
);

const unpadded = (bytes) => bytes.toString("base64").replace(/=+$/, "");
const middleOf = (text) => text.slice(text.length >> 1).slice(0, TRACE_LENGTH);

/**
 * A message has `word`, which it shows at present, `entries`, which are all its words and traces, and `isCopied` if
 * something else shows it too.
 */
export class Colleagues extends Ward {
    words = new Words();
    /** Ends each line of a story. */
    circumstances = "";

    async open() {
        await super.open();
        [this.leaver, this.author] = await Promise.all(["carla", "dora"].map(this.site.person));

        for (const [index, room] of this.rooms.entries()) {
            Object.assign(room, { name: ROOM_NAMES[index], pinned: [] });
            await this.#setState(room, "m.room.name", { name: room.name });
            for (const { token } of [this.leaver, this.author])
                await this.site.api("POST", `/join/${room.roomId}`, token, {});
        }

        this.leaverDevice = this.newDevice();
        await this.leaverDevice.do("signIn", this.leaver);
    }

    async introduce(count) {
        await super.introduce(count);
        await until("the leaver knows the device", () =>
            this.leaverDevice.do("knowsDevice", { userId: this.reader.id, count }),
        );
    }

    /** The rooms in which nothing expires. */
    get lastingRooms() {
        return this.rooms.filter((room) => !room.hasLifetime);
    }

    /** Returns a message that is not sent yet. */
    compose(room, author, what = "text") {
        const where = `${room.name} (${room.isEncrypted ? "encrypted" : "not encrypted"})`;
        const word = this.words.coin(`${what} by ${author} in ${where}`);
        word.message = { room, author, word, entries: [word], scope: MAIN, text: `${COMMON_WORD} ${word.text}` };

        return word.message;
    }

    /** The server has accepted the message. */
    async enter(message, id) {
        Object.assign(message, { id, isDeleted: false });
        message.room.messages.push(message);
        await this.#traceEvent(message, id);

        return message;
    }

    /** The message is going to be shown in another place. */
    note(message, what) {
        message.isCopied = true;
        for (const entry of message.entries) entry.story.push(what);
    }

    say(room, { author = "colleague", scope = MAIN, mentions = false, quotes } = {}) {
        const message = this.compose(room, author, scope === MAIN ? "text" : "reply in a thread");
        Object.assign(message, { scope, mentions });
        if (mentions) this.note(message, "mentions her");
        if (quotes) this.note(quotes, "quoted");

        const relation = {
            ...(scope !== MAIN && { rel_type: "m.thread", event_id: scope }),
            ...(quotes && { "m.in_reply_to": { event_id: quotes.id } }),
        };

        return this.#send(message, {
            msgtype: "m.text",
            body: message.text,
            "m.mentions": mentions ? { user_ids: [this.reader.id] } : {},
            ...(Object.keys(relation).length > 0 && { "m.relates_to": relation }),
        });
    }

    /** Sends a picture or a document, with one word in its name and another in its bytes. */
    async attach(room, author, isPicture) {
        const message = this.compose(room, author, `name of a ${isPicture ? "picture" : "document"}`);
        const inside = this.words.coin(`bytes of the file ${message.word.text}`);
        message.entries.push(inside);
        Object.assign(message, { isFile: true, isCopied: true, isPicture });

        const bytes = Buffer.concat([isPicture ? PIXEL : Buffer.alloc(PIXEL.length, "-"), Buffer.from(inside.text)]);
        const info = isPicture ? { mimetype: "image/png", w: 1, h: 1 } : { mimetype: "text/plain" };

        return this.#send(message, {
            msgtype: isPicture ? "m.image" : "m.file",
            body: `${message.text} scan.${isPicture ? "png" : "txt"}`,
            info: { ...info, size: bytes.length },
            ...(await this.#upload(message, bytes, info.mimetype)),
        });
    }

    async pin(message) {
        const { room } = message;
        room.pinned.push(message.id);
        this.note(message, "pinned");
        await this.#setState(room, "m.room.pinned_events", { pinned: room.pinned });
    }

    /** On another device, the reader has set a reminder that is due. */
    async remind(message) {
        const path = `/user/${this.reader.id}/account_data/io.alphorn.saved`;
        const { messages } = await this.site.api("GET", path, this.reader.token);
        const reminder = { room_id: message.room.roomId, event_id: message.id, saved_at: 1, remind_at: Date.now() };
        const others = messages.filter((one) => one.event_id !== message.id);

        this.note(message, "reminder");
        await this.site.api("PUT", path, this.reader.token, { messages: [...others, reminder] });
    }

    /** Pushes what has happened out of the reader's next sync. */
    async causeGap(room) {
        for (let count = 0; count <= SYNC_EVENTS_MAX; count++) await this.say(room);
    }

    /** Edits or deletes a message of the colleague. */
    change(message) {
        const isEdit = this.random() < EDIT_SHARE && !message.isFile && message.author === "colleague";

        return isEdit ? this.correct(message) : this.delete(message);
    }

    async correct(message) {
        this.reword(message, "edited");
        await this.#traceEvent(message, await this.replace(message.room, message, message.text));
    }

    /** Gives a message a new word. The ciphertext of its earlier form may stay as long as the message. */
    reword(message, how) {
        const word = this.words.coin(`correction of ${message.word.text}`);
        word.story.unshift(...message.word.story.filter((line) => !line.startsWith("correction")));
        word.message = message;
        this.words.withdraw([message.word], `${how} ${this.circumstances}`);

        Object.assign(message, { word, text: `${COMMON_WORD} ${word.text}` });
        message.entries.push(word);
    }

    /** The colleague has created the rooms, so he can delete any message. */
    async delete(message) {
        const { roomId } = message.room;
        await this.writer.do("send", { roomId, type: "m.room.redaction", content: { redacts: message.id } });
        this.end(message, "deleted");
    }

    end(message, how) {
        message.isDeleted = true;
        this.words.withdraw(message.entries, `${how} ${this.circumstances}`);
    }

    async erase() {
        const messages = this.rooms.flatMap((room) => room.existing).filter(({ author }) => author === "leaver");
        await this.leaverDevice.destroy();
        this.leaverDevice = null;

        await this.command("person", "erase", this.leaver.name, "--yes", "--reason", "Request 17");
        for (const message of messages) {
            await until("the server has erased the message", () => this.isEmptyOnServer(message));
            this.end(message, "erased");
        }
    }

    /** Returns the time at which all messages of the room have expired. */
    async setLifetime(room, lifetimeMs) {
        room.hasLifetime = true;
        await this.#setState(room, "m.room.retention", { max_lifetime: lifetimeMs });
        for (const message of room.existing) this.end(message, "expired");

        return Date.now() + lifetimeMs;
    }

    async isEmptyOnServer({ room, id }) {
        return Object.keys((await this.#event(room, id)).content).length === 0;
    }

    /** Runs a command of the server's program. */
    command(...words) {
        return run(program(), ["--data-dir", join(this.site.server.folder, "data"), ...words]);
    }

    async #send(message, content) {
        const device = message.author === "leaver" ? this.leaverDevice : this.writer;
        const id = await device.do("send", { roomId: message.room.roomId, type: "m.room.message", content });

        return this.enter(message, id);
    }

    async #traceEvent(message, id) {
        if (!message.room.isEncrypted) return;

        const { ciphertext } = (await this.#event(message.room, id)).content;
        this.#trace(message, ciphertext, "ciphertext of the event");
    }

    #trace(message, ciphertext, what) {
        const trace = this.words.trace(middleOf(ciphertext), `${what} of ${message.word.text}`);
        trace.story.push(...message.word.story);
        message.entries.push(trace);
    }

    /** Returns the fields of the message that lead to the file (Client-Server API, "Sending encrypted attachments"). */
    async #upload(message, bytes, mimetype) {
        const post = async (body, type) => {
            const { token } = message.author === "leaver" ? this.leaver : this.colleague;
            const headers = { Authorization: `Bearer ${token}`, "Content-Type": type };
            const response = await fetch(`${this.site.url}/_matrix/media/v3/upload`, { method: "POST", headers, body });
            if (!response.ok) throw new Error(`upload: ${response.status} ${await response.text()}`);

            return (await response.json()).content_uri;
        };
        if (!message.room.isEncrypted) return { url: await post(bytes, mimetype) };

        const [secret, iv] = [randomBytes(32), Buffer.concat([randomBytes(8), Buffer.alloc(8)])];
        const sealed = createCipheriv("aes-256-ctr", secret, iv).update(bytes);
        const k = secret.toString("base64url");
        this.#trace(message, sealed.toString("latin1"), "ciphertext of the file");
        this.#trace(message, k, "key of the file");

        const key = { kty: "oct", key_ops: ["encrypt", "decrypt"], alg: "A256CTR", ext: true, k };
        const hashes = { sha256: unpadded(createHash("sha256").update(sealed).digest()) };

        return {
            file: { v: "v2", key, iv: unpadded(iv), hashes, url: await post(sealed, "application/octet-stream") },
        };
    }

    #event({ roomId }, id) {
        return this.site.api("GET", `/rooms/${roomId}/event/${encodeURIComponent(id)}`, this.colleague.token);
    }

    #setState({ roomId }, type, content) {
        return this.site.api("PUT", `/rooms/${roomId}/state/${type}`, this.colleague.token, content);
    }
}

// The people of the test of catching up, and what they do while the reader is there or away.
import { Computer } from "../simulation/hospital.mjs";
import { until } from "../harness.mjs";
import { MAIN, Observer } from "./observer.mjs";

const ENCRYPTION = { type: "m.room.encryption", content: { algorithm: "m.megolm.v1.aes-sha2" } };
const ROOMS = [true, true, false];
/** How often a colleague does each thing. */
const DEEDS = { write: 10, reply: 5, edit: 2, remove: 1, react: 2, bot: 2, scheduled: 0.5 };
const MENTION_SHARE = 0.12;
const UNDONE_EDIT_SHARE = 0.2;
const LATE_KEY_SHARE = 0.04;

export class Ward {
    rooms = [];
    #sent = 0;

    /** `site` has `url`, `person(name)` and `api(method, path, token, body)`. */
    constructor(site, bundle, random) {
        Object.assign(this, { site, bundle, random });
    }

    pick(list) {
        return list[Math.floor(this.random() * list.length)];
    }

    newDevice() {
        return new Computer(this.site.url, this.bundle, new URL("device.mjs", import.meta.url));
    }

    async open() {
        [this.reader, this.colleague, this.lab] = await Promise.all(["anna", "ben", "lab"].map(this.site.person));

        for (const isEncrypted of ROOMS) {
            const settings = { preset: "public_chat", initial_state: isEncrypted ? [ENCRYPTION] : [] };
            const { room_id: roomId } = await this.site.api("POST", "/createRoom", this.colleague.token, settings);
            for (const { token } of [this.reader, this.lab]) await this.site.api("POST", `/join/${roomId}`, token, {});
            this.rooms.push(new Observer(roomId, isEncrypted));
        }

        this.writer = this.newDevice();
        await this.writer.do("signIn", this.colleague);
    }

    /** The colleague must know a device before it can get keys. */
    async introduce(count) {
        await until("the colleague knows the device", () =>
            this.writer.do("knowsDevice", { userId: this.reader.id, count }),
        );
    }

    async work(room, deeds) {
        const weighted = Object.entries(DEEDS).flatMap(([deed, weight]) => Array(2 * weight).fill(deed));

        for (let done = 0; done < deeds; done++) await this[this.pick(weighted)](room);
    }

    write(room, scope = MAIN) {
        const withLateKey = room.isEncrypted && this.random() < LATE_KEY_SHARE;

        return this.#say(room, "colleague", scope, (content) =>
            this.#send(room, "m.room.message", content, withLateKey),
        );
    }

    /** Like `write`, but its key is never late. Returns the id of the message. */
    async writePlainly(room, scope = MAIN) {
        await this.#say(room, "colleague", scope, (content) => this.#send(room, "m.room.message", content));

        return room.messages.at(-1).id;
    }

    reply(room) {
        const recent = room.shownIn(MAIN).slice(-30);
        const root = this.random() < 0.7 ? this.pick(room.threads.slice(-3)) : undefined;
        const scope = root ?? this.pick(recent)?.id;

        return this.write(room, room.existing.some(({ id }) => id === scope) ? scope : MAIN);
    }

    /** Like a webhook, the bot cannot encrypt. Its notices do not notify. */
    bot(room) {
        const msgtype = this.pick(["m.text", "m.notice"]);

        return this.#say(room, "bot", MAIN, (content) => this.#put(room, this.lab, { ...content, msgtype }));
    }

    /** The server sends it for the reader, who has not seen what precedes it. */
    scheduled(room) {
        return this.#say(room, "reader", MAIN, (content) => this.#put(room, this.reader, content));
    }

    async edit(room) {
        const message = this.#ofColleague(room);
        if (!message) return;

        const text = `${message.text}+`;
        const edit = await this.replace(room, message, text);

        if (this.random() >= UNDONE_EDIT_SHARE) return room.edit(message, text);

        // A deleted edit has lost its relation, so it looks like any deleted message.
        await this.#send(room, "m.room.redaction", { redacts: edit });
        room.add({ id: edit, scope: MAIN, isDeleted: true });
    }

    /** Returns the id of the edit. */
    replace(room, message, text) {
        return this.#send(room, "m.room.message", {
            msgtype: "m.text",
            body: `* ${text}`,
            "m.mentions": {},
            "m.new_content": { msgtype: "m.text", body: text, "m.mentions": this.#mentionsIf(message.mentions) },
            "m.relates_to": { rel_type: "m.replace", event_id: message.id },
        });
    }

    async remove(room) {
        const message = this.#ofColleague(room);
        if (!message) return;

        await this.#send(room, "m.room.redaction", { redacts: message.id });
        message.isDeleted = true;
    }

    async react(room) {
        const message = this.#ofColleague(room);
        const relation = { rel_type: "m.annotation", event_id: message?.id, key: String(++this.#sent) };

        if (message) await this.#send(room, "m.reaction", { "m.relates_to": relation });
    }

    /** The reader reads up to a message in another app. */
    async readElsewhere(room) {
        const message = this.pick(room.unread);
        if (!message) return;

        const isEverywhere = this.random() < 0.3;
        const path = `/rooms/${room.roomId}/receipt/${this.pick(["m.read", "m.read.private"])}/${message.id}`;
        await this.site.api("POST", path, this.reader.token, isEverywhere ? {} : { thread_id: message.scope });
        room.see(message.id, isEverywhere);
    }

    /** The reader's receipts and the ids of all events, as the server has them. */
    async stateOf({ roomId }) {
        const { token, id } = this.reader;
        const filter = JSON.stringify({ room: { rooms: [roomId], timeline: { limit: 1 } } });
        const sync = await this.site.api("GET", `/sync?filter=${encodeURIComponent(filter)}`, token);
        const content = sync.rooms.join[roomId].ephemeral.events.find(({ type }) => type === "m.receipt")?.content;
        const receipts = Object.entries(content ?? {}).flatMap(([eventId, types]) =>
            Object.values(types).flatMap((users) => (users[id] ? [{ eventId, scope: users[id].thread_id }] : [])),
        );

        const events = [];
        for (let from = ""; from !== undefined;) {
            const page = await this.site.api("GET", `/rooms/${roomId}/messages?dir=f&limit=100&from=${from}`, token);
            events.push(...page.chunk.map((event) => event.event_id));
            from = page.end;
        }

        return { receipts, events };
    }

    #ofColleague(room) {
        return this.pick(room.existing.filter(({ author }) => author === "colleague").slice(-40));
    }

    #mentionsIf(mentions) {
        return mentions ? { user_ids: [this.reader.id] } : {};
    }

    async #say(room, author, scope, send) {
        const text = `message ${++this.#sent}`;
        const mentions = author !== "reader" && this.random() < MENTION_SHARE;
        const relation = scope === MAIN ? {} : { "m.relates_to": { rel_type: "m.thread", event_id: scope } };
        const id = await send({ msgtype: "m.text", body: text, "m.mentions": this.#mentionsIf(mentions), ...relation });

        room.add({ id, author, text, scope, mentions });
    }

    #send({ roomId }, type, content, withLateKey = false) {
        return this.writer.do("send", { roomId, type, content, withLateKey });
    }

    async #put({ roomId }, { token }, content) {
        const path = `/rooms/${roomId}/send/m.room.message/${++this.#sent}`;

        return (await this.site.api("PUT", path, token, content)).event_id;
    }
}

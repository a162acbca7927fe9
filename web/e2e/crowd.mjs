// People without browsers, who fill a large room. Each has a cross-signed device with real keys.
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { signInSecret } from "./secrets.mjs";

const AT_ONCE = 8;
const ONE_TIME_KEYS = 4;
const KEY_BYTES = 32;
const ALGORITHMS = ["m.olm.v1.curve25519-aes-sha2", "m.megolm.v1.aes-sha2"];

/** The options of a server on which a crowd registers quickly. */
export const CHEAP_PASSWORDS = { settings: ["passwords.memory_kib=64", "passwords.iterations=1"] };

const base64 = (bytes) => bytes.toString("base64").replace(/=+$/, "");

function newKey(type) {
    const { publicKey, privateKey } = generateKeyPairSync(type);
    return { text: base64(publicKey.export({ type: "spki", format: "der" }).subarray(-KEY_BYTES)), privateKey };
}

/** The fields of `object` must be in alphabetical order, as in canonical JSON. */
function signed(object, userId, ...keys) {
    const json = Buffer.from(JSON.stringify(object));
    const signatures = keys.map((key) => [`ed25519:${key.id ?? key.text}`, base64(sign(null, json, key.privateKey))]);

    return { ...object, signatures: { [userId]: Object.fromEntries(signatures) } };
}

class Member {
    #selfSigning = newKey("ed25519");

    constructor(server, name) {
        this.server = server;
        this.name = name;
        this.id = `@${name}:${server.name}`;
        this.password = signInSecret("one-of-the-crowd");
    }

    /** The path is below `/_matrix/client/v3`. */
    async ask(method, path, body) {
        const response = await fetch(`${this.server.api}/_matrix/client/v3${path}`, {
            method,
            headers: this.session ? { Authorization: `Bearer ${this.session.access_token}` } : {},
            body: JSON.stringify(body),
        });
        if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);

        return response.json();
    }

    async register() {
        const account = { username: this.name, password: this.password, auth: { type: "m.login.dummy" } };
        this.session = await this.ask("POST", "/register", account);

        const master = newKey("ed25519");
        const published = ({ text }, usage) =>
            signed({ keys: { [`ed25519:${text}`]: text }, usage: [usage], user_id: this.id }, this.id, master);
        await this.ask("POST", "/keys/device_signing/upload", {
            master_key: published(master, "master"),
            self_signing_key: published(this.#selfSigning, "self_signing"),
        });

        await this.#uploadKeys();
    }

    async addDevice() {
        const identifier = { type: "m.id.user", user: this.name };
        this.session = await this.ask("POST", "/login", {
            type: "m.login.password",
            identifier,
            password: this.password,
        });

        await this.#uploadKeys();
    }

    read(room, eventId) {
        return this.ask("POST", `/rooms/${room}/receipt/m.read/${eventId}`, {});
    }

    react(room, eventId) {
        const relation = { rel_type: "m.annotation", event_id: eventId, key: "👍" };
        return this.ask("PUT", `/rooms/${room}/send/m.reaction/${randomUUID()}`, { "m.relates_to": relation });
    }

    /** The number of encrypted messages, such as room keys, that wait for the latest device. */
    async keysReceived() {
        const { to_device } = await this.ask("GET", `/sync?filter=${JSON.stringify({ room: { rooms: [] } })}`);
        return (to_device?.events ?? []).filter(({ type }) => type === "m.room.encrypted").length;
    }

    #uploadKeys() {
        const id = this.session.device_id;
        const signing = { ...newKey("ed25519"), id };
        const keys = { [`curve25519:${id}`]: newKey("x25519").text, [`ed25519:${id}`]: signing.text };
        const device = { algorithms: ALGORITHMS, device_id: id, keys, user_id: this.id };

        const oneTimeKeys = Array.from({ length: ONE_TIME_KEYS }, (_, number) => [
            `signed_curve25519:${number}`,
            signed({ key: newKey("x25519").text }, this.id, signing),
        ]);

        return this.ask("POST", "/keys/upload", {
            device_keys: signed(device, this.id, signing, this.#selfSigning),
            one_time_keys: Object.fromEntries(oneTimeKeys),
        });
    }
}

/** Calls `act(member, number)` for all, a few at a time. */
export async function everybody(crowd, act) {
    const waiting = crowd.entries();
    const work = async () => {
        for (const [number, member] of waiting) await act(member, number);
    };

    await Promise.all(Array.from({ length: AT_ONCE }, work));
}

/** Registers people, who join a public room. */
export async function gather(server, room, count) {
    const crowd = Array.from({ length: count }, (_, number) => new Member(server, `member${number}`));

    await everybody(crowd, async (member) => {
        await member.register();
        await member.ask("POST", `/join/${room}`, {});
    });

    return crowd;
}

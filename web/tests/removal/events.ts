/** Events whose words are found again by `wordsIn`. */
import type { StoredEvent } from "../../src/model/remains.ts";

export const ROOM = "!ward:test";
export const HOUR_MS = 3_600_000;

/** Event `$n` is sent n hours after the beginning of time. */
function event(n: number, type: string, content: object, more: object): StoredEvent {
    return { event_id: `$${n}`, sender: "@ben:test", origin_server_ts: n * HOUR_MS, type, content, ...more };
}

const text = (word: string) => ({ msgtype: "m.text", body: `word-${word}` });
const replacing = (target: number) => ({ "m.relates_to": { rel_type: "m.replace", event_id: `$${target}` } });

export const message = (n: number, word: string, more = {}) => event(n, "m.room.message", text(word), more);

export const edit = (n: number, target: number, word: string, more = {}) =>
    event(n, "m.room.message", { ...text(word), "m.new_content": text(word), ...replacing(target) }, more);

export const encrypted = (n: number, word: string, target?: number) =>
    event(n, "m.room.encrypted", { ciphertext: `word-${word}`, ...(target ? replacing(target) : {}) }, {});

export const redaction = (n: number, target: number, reason?: string) =>
    event(n, "m.room.redaction", { redacts: `$${target}`, ...(reason ? { reason: `word-${reason}` } : {}) }, {});

export const topic = (n: number, word: string) =>
    event(n, "m.room.topic", { topic: `word-${word}` }, { state_key: "" });

export const bundling = (relations: object) => ({ unsigned: { "m.relations": relations } });

/** A reply as older apps write it. */
export function quoting(n: number, target: number, quoted: string, word: string): StoredEvent {
    const content = {
        body: `> <@ben:test> word-${quoted}\n\nword-${word}`,
        formatted_body: `<mx-reply><blockquote>word-${quoted}</blockquote></mx-reply>word-${word}`,
        "m.relates_to": { "m.in_reply_to": { event_id: `$${target}` } },
    };

    return event(n, "m.room.message", content, {});
}

export const wordsIn = (value: unknown): string[] => [...new Set(JSON.stringify(value).match(/(?<=word-)\w+/g))].sort();

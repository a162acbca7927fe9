import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isFileGone, needsServer, remainsOf, RoomChanges, type StoredEvent } from "../../src/model/remains.ts";
import { bundling, edit, encrypted, HOUR_MS, message, quoting, redaction, ROOM, topic, wordsIn } from "./events.ts";

function changesOf(events: readonly StoredEvent[], expiredBefore?: number): RoomChanges {
    const changes = new RoomChanges(ROOM);
    if (expiredBefore) changes.add({ kind: "expired", roomId: ROOM, before: expiredBefore * HOUR_MS });
    for (const event of events) changes.learn(event);

    return changes;
}

function clean(events: readonly StoredEvent[], expiredBefore?: number): StoredEvent[] {
    const changes = changesOf(events, expiredBefore);

    return events.map((event) => remainsOf(event, changes));
}

const thread = bundling({ "m.thread": { count: 1, latest_event: message(2, "reply") } });
const bundled = message(1, "old", bundling({ "m.replace": edit(2, 1, "new") }));

test.each<[string, StoredEvent[], number | undefined, string[]]>([
    ["a deleted message", [message(1, "a"), message(2, "b"), redaction(3, 1)], undefined, ["b"]],
    ["its edits", [bundled, edit(2, 1, "new"), edit(4, 1, "late"), redaction(3, 1)], undefined, []],
    ["an encrypted one", [encrypted(1, "a"), encrypted(2, "b", 1), redaction(3, 1)], undefined, []],
    ["an erased one", [{ ...message(1, "a"), content: {} }, edit(2, 1, "b")], undefined, []],
    ["an edited one", [message(1, "a"), edit(3, 1, "c"), edit(2, 1, "b")], undefined, ["c"]],
    ["a bundled edit", [bundled], undefined, ["new"]],
    ["a deleted edit", [bundled, edit(2, 1, "new"), redaction(3, 2)], undefined, ["old"]],
    ["an edit after encryption began", [message(1, "a"), encrypted(2, "b", 1)], undefined, ["b"]],
    ["encrypted edits", [encrypted(1, "a"), encrypted(2, "b", 1), encrypted(3, "c", 1)], undefined, ["a", "c"]],
    ["the edit of another", [message(1, "a"), edit(2, 1, "b", { sender: "@eve:test" })], undefined, ["a", "b"]],
    ["the latest reply of a thread", [message(1, "a", thread)], undefined, ["a"]],
    ["a quote in a reply", [quoting(2, 1, "a", "b")], undefined, ["b"]],
    ["an expired message", [message(1, "a"), topic(2, "t"), message(5, "b"), edit(6, 1, "c")], 5, ["b", "t"]],
    ["an expired reason", [redaction(1, 0, "a"), redaction(6, 0, "b")], 5, ["b"]],
])("what remains of %s", (_name, events, expiredBefore, words) => {
    const once = clean(events, expiredBefore);
    expect(wordsIn(once)).toEqual(words);
    expect(once.map(({ event_id }) => event_id)).toEqual(events.map(({ event_id }) => event_id));

    for (const [index, event] of clean(once, expiredBefore).entries()) expect(event).toBe(once[index]);
});

test("an edited message carries its edit, and stays in its thread", () => {
    const relation = { "m.relates_to": { rel_type: "m.thread", event_id: "$0" } };
    const [edited] = clean([{ ...message(1, "a"), content: { body: "word-a", ...relation } }, edit(2, 1, "b")]);

    expect(edited).toMatchObject({ content: relation, ...bundling({ "m.replace": edit(2, 1, "b") }) });
});

test("the server is needed for what was removed and is valid again", () => {
    const needed = (events: StoredEvent[], expiredBefore?: number) =>
        clean(events).flatMap((one) => (needsServer(one, changesOf(events, expiredBefore)) ? [one.event_id] : []));

    const edited = clean([message(1, "a"), edit(2, 1, "b"), edit(3, 1, "c")]);
    expect(needed(edited)).toEqual([]);
    expect(needed([...edited, redaction(4, 3)])).toEqual(["$1", "$2"]);
    expect(needed([...edited, redaction(4, 1)])).toEqual([]);

    const expired = clean([message(1, "a"), message(5, "b")], 9);
    expect(needed(expired, 9)).toEqual([]);
    expect(needed(expired, 3)).toEqual(["$5"]);
});

test("a file goes with its message, or with the edit that drops it", () => {
    const owner = { roomId: ROOM, eventId: "$1", sender: "@ben:test", at: HOUR_MS, edit: null };
    const ofEdit = { ...owner, edit: { id: "$3", at: 3 * HOUR_MS } };
    const caption = edit(2, 1, "b");
    Object.assign(caption.content as object, { url: "mxc://test/photo" });
    const isGone = (changes: RoomChanges, of: typeof ofEdit | typeof owner = owner) =>
        isFileGone("/download/test/photo?allow_redirect=true", of, changes);

    expect(isGone(changesOf([], 1))).toBe(false);
    expect(isGone(changesOf([], 2))).toBe(true);
    expect(isGone(changesOf([redaction(2, 1)]))).toBe(true);
    expect(isGone(changesOf([caption]))).toBe(false);
    expect(isGone(changesOf([edit(2, 1, "b")]))).toBe(true);
    expect(isGone(changesOf([edit(2, 1, "b", { sender: "@eve:test" })]))).toBe(false);
    expect(isGone(changesOf([edit(2, 1, "b"), edit(3, 1, "c")]), ofEdit)).toBe(false);
    expect(isGone(changesOf([redaction(4, 3)]), ofEdit)).toBe(true);
});

test("malformed events neither throw nor change with a second pass", async () => {
    const id = fc.constantFrom("$1", "$2", "$3");
    const or = <T>(valid: fc.Arbitrary<T>) => fc.oneof(valid, valid, valid, fc.jsonValue({ maxDepth: 1 }));
    const relation = fc.record({ rel_type: or(fc.constant("m.replace")), event_id: or(id), "m.in_reply_to": or(id) });
    const body = fc.constantFrom("> <@a:b> a\n\n> <@a:b> b\n\nc", "<mx-reply>a</mx-reply><mx-reply>b");
    const fields = { "m.relates_to": or(relation), "m.new_content": or(fc.constant({})), redacts: or(id) };
    const content = or(fc.record({ ...fields, body: or(body), formatted_body: or(body) }, { requiredKeys: [] }));
    const type = fc.constantFrom("m.room.message", "m.room.encrypted", "m.room.redaction");
    const events = fc.array(fc.record({ type, content }), { maxLength: 3 });

    await fc.assert(
        fc.property(events, (parts) => {
            const once = clean(parts.map((part, index) => message(index + 1, "a", part)));
            for (const [index, event] of clean(once).entries()) expect(event).toBe(once[index]);
        }),
        { seed: 1, numRuns: 1_000 },
    );
});

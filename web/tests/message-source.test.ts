import { MatrixEvent } from "matrix-js-sdk";
import { afterEach, describe, expect, test } from "vitest";
import { serverLifetimes } from "../src/client/events/messageLifetime.ts";
import type { MessageState } from "../src/client/history/messageSource.ts";
import { RoomFiles } from "../src/client/media/roomFiles.ts";
import type { PendingEvent } from "../src/client/messages/outbox.ts";
import { IncomingMessages } from "../src/client/notifications/incomingMessages.ts";
import { RoomList } from "../src/client/rooms/roomList.ts";
import { setClock } from "../src/client/serverTime.ts";
import type { MessageChange } from "../src/model/messageChange.ts";
import { NO_LIFETIMES } from "../src/model/messageLifetime.ts";
import type { IncomingMessage } from "../src/model/notifications.ts";
import { WritableStore } from "../src/model/store.ts";
import { FakeRoom, ME, ROOM } from "./fakeRoom.ts";

afterEach(() => {
    serverLifetimes.set(NO_LIFETIMES);
    setClock(Date.now);
});

function shown(state: MessageState): string | null | undefined {
    return state && (state.content.type === "text" ? state.content.body : state.content.type);
}

/** `$0` says "25000 IU", and is followed by `later` messages, of which a sync brings ten. */
async function ward(later: number) {
    const room = new FakeRoom();
    room.add({ body: "25000 IU" });
    room.fill(later);
    await room.sync(10, `$${later}`);

    const changes: MessageChange[] = [];
    room.messageSource.onChange((change) => changes.push(change));

    const message = room.messageSource.watch(ROOM, "$0");
    const history: unknown[] = [];
    message.subscribe(() => history.push(shown(message.getSnapshot())));
    const text = () => shown(message.getSnapshot());
    await expect.poll(text).toBe("25000 IU");

    return { room, changes, text, history };
}

describe.each([
    ["a recent message", 3],
    ["an old message", 300],
])("%s that is watched", (_name, later) => {
    test("follows an edit and a deletion", async () => {
        const { room, text, changes } = await ward(later);

        room.edit("$0", "2500 IU");
        await room.sync(10);
        expect(text()).toBe("2500 IU");

        room.delete("$0");
        await room.sync(10);
        expect(text()).toBe("deleted");
        expect(changes.map(({ kind }) => kind)).toEqual(["edited", "deleted"]);
    });

    test("ignores the edit of somebody else", async () => {
        const { room, text, changes } = await ward(later);

        room.edit("$0", "forged", { sender: "@eve:x" });
        await room.sync(10);

        expect(text()).toBe("25000 IU");
        expect(changes).toEqual([]);
    });

    test("follows an edit in the gap of a sync, without a request", async () => {
        const { room, text } = await ward(later);
        room.edit("$0", "2500 IU");
        room.changes = { events: [room.events.at(-1)!] };
        room.fill(50);
        const requests = room.requests.length;

        await room.sync(10, `$${room.events.length - 1}`);

        expect(text()).toBe("2500 IU");
        expect(room.requests).toHaveLength(requests);
    });

    test("is loaded again after a gap with too many changes", async () => {
        const { room, text, changes } = await ward(later);
        room.edit("$0", "2500 IU");
        room.changes = { limited: true };
        room.fill(50);

        await room.sync(10);

        expect(text()).not.toBe("25000 IU");
        expect(changes[0]).toEqual({ kind: "missed", roomId: ROOM });
        await expect.poll(text).toBe("2500 IU");
    });

    test.each([
        ["cannot be decrypted", { type: "m.room.encrypted" }],
        ["has no new content", { content: { body: "* 5", "m.relates_to": { rel_type: "m.replace", event_id: "$0" } } }],
    ])("shows no earlier text after an edit that %s", async (_why, broken) => {
        const { room, text } = await ward(later);

        room.edit("$0", "2500 IU");
        room.edit("$0", "250 IU", broken);
        await room.sync(10);

        expect(text()).toBe("locked");
    });

    test("expires while it is shown, without the server", async () => {
        const { room, text, changes } = await ward(later);
        room.isOffline = true;
        const start = Date.now();
        setClock(() => Date.now() - start + 500);

        serverLifetimes.set({ ...NO_LIFETIMES, default: 1_000 });

        await expect.poll(text).toBeNull();
        expect(changes.at(-1)).toMatchObject({ kind: "expired", roomId: ROOM });
    });

    test("shows the edit and the deletion that wait in the outbox", async () => {
        const { room, text } = await ward(later);
        const outbox = new WritableStore<readonly PendingEvent[]>([]);
        const waiting = (type: string, content: object) => [
            { roomId: ROOM, txnId: type, type, content } as PendingEvent,
        ];
        room.messageSource.follow(outbox);

        const relation = { rel_type: "m.replace", event_id: "$0" };
        const corrected = { msgtype: "m.text", body: "2500 IU" };
        outbox.set(waiting("m.room.message", { "m.new_content": corrected, "m.relates_to": relation }));
        expect(text()).toBe("2500 IU");

        expect(room.messageSource.presentEvent(ROOM, "$0")?.content).toEqual(corrected);

        outbox.set(waiting("m.room.redaction", { redacts: "$0" }));
        expect(text()).toBe("deleted");

        outbox.set([]);
        expect(text()).toBe("25000 IU");
    });
});

test("when its edit is deleted, a message shows nothing older than the server's form", async () => {
    const { room, text, history } = await ward(300);
    room.edit("$0", "2500 IU");
    const second = structuredClone(room.events[0]!.unsigned);
    const third = room.edit("$0", "250 IU");
    room.changes = { events: [room.events.at(-1)!] };
    room.fill(50);
    await room.sync(10, `$${room.events.length - 1}`);
    history.length = 0;

    room.delete(third);
    room.events[0]!.unsigned = second;
    await room.sync(10);

    await expect.poll(text).toBe("2500 IU");
    expect(history).toEqual(["locked", "2500 IU"]);
});

test("it asks again for that form when the server answers again", async () => {
    const { room, text } = await ward(3);
    const edit = room.edit("$0", "2500 IU");
    await room.sync(10);

    room.isOffline = true;
    room.delete(edit);
    room.events[0]!.unsigned = {};
    await room.sync(10);
    await room.history.fetch("$0").catch(() => undefined);
    expect(text()).toBe("locked");

    room.isOffline = false;
    await expect.poll(() => room.sync(10).then(text)).toBe("25000 IU");
});

test("a message from which the device has removed the text is completed by the server", async () => {
    const room = new FakeRoom();
    room.add({ body: "" }, { unsigned: { "io.alphorn.replaced": true } });
    const syncing = room.sync(10);
    room.events[0] = { ...room.events[0], content: { msgtype: "m.text", body: "2500 IU" }, unsigned: {} };
    await syncing;

    await expect.poll(() => shown(room.messageSource.peek(ROOM, "$0"))).toBe("2500 IU");
});

test("a watched message stays loaded while others are forgotten", async () => {
    const { room, text } = await ward(2_000);
    room.history.held.adopt(room.events.slice(1, 900));
    const requests = room.requests.length;

    room.history.shrink(0);
    room.history.onChange("events");

    expect(room.history.held.find("$1")).toBeUndefined();
    expect([text(), room.requests.length]).toEqual(["25000 IU", requests]);
});

test("a message that the server lacks is asked for once", async () => {
    const { room } = await ward(3);

    for (let times = 0; times < 2; times++) {
        const message = room.messageSource.watch(ROOM, "$999");
        message.subscribe(() => {});
        await expect.poll(message.getSnapshot).toBeNull();
    }

    expect(room.requests.filter((path) => path.endsWith("$999"))).toHaveLength(1);
});

test("pages have each message once, in its present form and with its reactions, and hold none of them", async () => {
    const room = new FakeRoom();
    room.fill(250);
    room.edit("$0", "corrected");
    room.delete("$1");
    const relation = { rel_type: "m.annotation", event_id: "$2", key: "👍" };
    room.add({}, { type: "m.reaction", content: { "m.relates_to": relation } });
    room.fill(20);
    await room.sync(10, `$${room.events.length - 1}`);

    const messages = [];
    for await (const page of room.messageSource.pages(ROOM))
        messages.push(...page.filter((item) => item.kind === "message"));

    expect(messages).toHaveLength(270);
    expect(messages.slice(-2).map(shown)).toEqual(["deleted", "corrected"]);
    expect(messages.at(-3)?.reactions).toMatchObject([{ key: "👍", count: 1 }]);
    expect(room.history.held.size).toBe(10);
});

test("the list of files follows new, decrypted and deleted ones", async () => {
    const room = new FakeRoom();
    const file = (name: string) => ({ msgtype: "m.file", body: name, url: "mxc://x/y" });
    const old = room.add(file("old.pdf"));
    room.fill(150);
    await room.sync(10, "$150");
    const files = new RoomFiles(room, ROOM);
    const names = () => files.getSnapshot().files.map((one) => one.file.name);
    files.subscribe(() => {});
    await expect.poll(names).toEqual(["old.pdf"]);

    const encrypted = room.add({ ciphertext: "x" }, { type: "m.room.encrypted" });
    room.delete(old);
    await room.sync(10);
    await expect.poll(names).toEqual([]);

    const decryptEvent = async () => ({ clearEvent: { type: "m.room.message", content: file("new.pdf") } });
    await room.history.held.find(encrypted)!.event.attemptDecryption({ decryptEvent } as never);
    await expect.poll(names).toEqual(["new.pdf"]);
    expect(room.requests.filter((path) => path.includes("/event/"))).toEqual([]);
});

test("the preview of a room follows an edit, and goes when its message expires", async () => {
    const { room } = await ward(0);
    const membership = { type: "m.room.member", state_key: ME, sender: ME, content: { membership: "join" } };
    room.history.room.currentState.setStateEvents([new MatrixEvent({ ...membership, room_id: ROOM })]);
    const list = new RoomList(room.client, room.histories, room.unread, room.messageSource);
    const preview = () => list.find(ROOM)?.preview;
    list.start();

    room.edit("$0", "2500 IU");
    await room.sync(10);
    await expect.poll(preview).toMatchObject({ text: "2500 IU" });
    expect(list.find(ROOM)).toMatchObject({ unread: 0, corrections: 1 });

    serverLifetimes.set({ ...NO_LIFETIMES, byClass: { [ROOM]: 1_000 } });
    await expect.poll(preview).toBeNull();
    expect(list.find(ROOM)?.corrections).toBeUndefined();
});

test("a correction notifies with its new text, unless its message is still unread or it is forged", async () => {
    const { room } = await ward(300);
    const incoming = new IncomingMessages(room.client, room, () => false);
    const heard: IncomingMessage[] = [];
    setClock(() => 0);
    incoming.listen((one) => heard.push(one));
    incoming.start();

    const unread = room.add({ body: "new" });
    await room.sync(10);
    await expect.poll(() => heard.length).toBe(1);
    room.edit(unread, "newer");
    room.edit("$7", "forged", { sender: "@eve:x" });
    await room.sync(10);
    await room.messageSource.load(ROOM, "$7");
    room.edit("$5", "2500 IU");
    await room.sync(10);

    await expect
        .poll(() => heard.at(-1))
        .toMatchObject({ eventId: "$5", editedAt: expect.any(Number), preview: { text: "2500 IU" } });
    expect(heard).toHaveLength(2);
});

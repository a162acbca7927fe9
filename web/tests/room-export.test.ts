// @vitest-environment jsdom
import { Direction } from "matrix-js-sdk";
import { beforeAll, expect, test, vi } from "vitest";
import type { AlphornClient } from "../src/client/client.ts";
import { buildPersonFile } from "../src/client/privacy/personFile.ts";
import { fetchFilePage } from "../src/client/privacy/privacy.ts";
import { readRoom, type ExportOptions } from "../src/client/exports/exportRoom.ts";
import { language } from "../src/i18n/i18n.ts";
import { localpart } from "../src/model/names.ts";
import { endEvent, pollContent, pollOf, voteEvent } from "../src/model/poll.ts";
import { exportFileName, exportJson, type ExportedRoom } from "../src/model/roomExport.ts";
import { withSendingMarks } from "../src/model/sendingMarks.ts";
import { exportPage } from "../src/views/timeline/exportPage.ts";
import { BEN, FakeRoom, ME, ROOM } from "./fakeRoom.ts";

vi.mock("../src/client/privacy/privacy.ts", () => ({ fetchFilePage: vi.fn(), fetchSummary: async () => ({}) }));
vi.mock("../src/model/zip.ts", () => ({
    ZipWriter: class {
        add = vi.fn();
        finish = vi.fn();
    },
}));

beforeAll(() => language.use("en"));

const { signal } = new AbortController();
const POLL = "org.matrix.msc3381.poll.start";
const DAY_MS = 24 * 3600 * 1000;

const formatted = (html: string) => ({ format: "org.matrix.custom.html", formatted_body: html });
const inThread = (root: string) => ({ "m.relates_to": { rel_type: "m.thread", event_id: root } });
const editOf = (id: string, body: string) => ({
    "m.new_content": { msgtype: "m.text", body },
    "m.relates_to": { rel_type: "m.replace", event_id: id },
});

/** The server attaches the latest edit to its message. */
function edit(room: FakeRoom, id: string, body: string): void {
    room.add(editOf(id, body));
    room.events[Number(id.slice(1))]!.unsigned = { "m.relations": { "m.replace": room.events.at(-1) } };
}

function addPoll(room: FakeRoom, question: string, isOpen: boolean, hasEnded = false): void {
    const ids = ["yes", "no"];
    const content = pollContent(question, ["Yes", "No"], isOpen, 1, () => ids.shift()!);
    const id = room.add({}, { type: POLL, content });

    room.add({}, voteEvent(pollOf(content)!, id, ["yes"]));
    if (hasEnded) room.add({}, endEvent(pollOf(content)!, id, "Ended"));
}

function clientOf(room: FakeRoom): AlphornClient {
    // The simulated server answers only with a token and a direction.
    const fetchRelations = room.client.fetchRelations.bind(room.client);
    room.client.fetchRelations = (roomId, id, relation, type, options) =>
        fetchRelations(roomId, id, relation, type, {
            from: `t${room.events.length}`,
            dir: Direction.Backward,
            ...options,
        });

    const parts: object = {
        sdk: room.client,
        session: { userId: ME },
        messageSource: room.messageSource,
        messages: { nameOf: (_: string, id: string) => localpart(id) },
        outbox: { getSnapshot: () => [] },
    };
    return parts as AlphornClient;
}

async function read(room: FakeRoom, options: Partial<ExportOptions> = {}) {
    await room.sync(5);
    return readRoom(clientOf(room), ROOM, { since: 0, withEvents: false, signal, onProgress: vi.fn(), ...options });
}

async function pageOf(room: ExportedRoom): Promise<Document> {
    return new DOMParser().parseFromString((await exportPage(room, signal)).join(""), "text/html");
}

const textOf = (page: Document, id: string) => page.getElementById(id)?.textContent;

/** A room with one of everything. */
function ward() {
    const room = new FakeRoom();
    const file = { url: "mxc://x/a", info: { size: 2000 } };
    const member = { type: "m.room.member", content: { membership: "join", displayname: "Ben" } };

    room.add({}, { type: "m.room.create", state_key: "", content: { room_version: "11" } });
    room.add({}, { ...member, state_key: BEN });
    room.add({}, { type: "m.room.power_levels", state_key: "", content: { users: { [BEN]: 100 } } });
    const root = room.add({ body: "Bed 4: potassium is low" });
    const other = room.add({ body: "Bed 7: potassium is high", "io.alphorn.priority": "urgent" });
    const ids = {
        root,
        other,
        order: room.add({ body: "Give 40 mmol", ...inThread(root) }),
        reply: room.add({ body: "Seen", "m.relates_to": { "m.in_reply_to": { event_id: other } } }),
        place: room.add({ msgtype: "m.location", body: "Helipad", geo_uri: "geo:46.9481,7.4474" }),
        sticker: room.add({}, { type: "m.sticker", content: { body: "Thumbs up", ...file } }),
        photo: room.add({ msgtype: "m.image", filename: "a.jpg", body: "x", ...formatted("<s>5</s> 6"), ...file }),
        dose: room.add({ body: "Heparin 25000 IU" }),
        deleted: room.add({}, { content: {}, unsigned: { redacted_because: { sender: ME } as never } }),
        locked: room.add({}, { type: "m.room.encrypted", content: { algorithm: "m.megolm.v1.aes-sha2" } }),
    };
    edit(room, ids.dose, "Heparin 2500 IU");
    const reaction = { "m.relates_to": { rel_type: "m.annotation", event_id: root, key: "👍" } };
    room.add({}, { type: "m.reaction", sender: ME, content: reaction });
    addPoll(room, "Transfer to intensive care?", true);

    return { room, ids };
}

test("the page has everything that the timeline has", async () => {
    const { room, ids } = ward();
    await room.sync(room.events.length);
    // The messages are then on another page than the newest.
    room.fill(250);
    const page = await pageOf((await read(room)).room);

    expect(textOf(page, ids.order)).toMatch(/In the thread of: .*Bed 4: potassium is lowGive 40 mmol/);
    expect(textOf(page, ids.reply)).toMatch(/Reply to: .*Bed 7: potassium is highSeen/);
    expect(textOf(page, ids.root)).toContain(`👍 ${ME}`);
    expect(textOf(page, ids.other)).toContain("Urgent");
    expect(textOf(page, ids.place)).toContain("Location: Helipad 46.94810° N, 7.44740° E");
    expect(textOf(page, ids.sticker)).toContain("Sticker: Thumbs up");
    expect(textOf(page, ids.photo)).toContain("Photo: a.jpg");
    expect(page.getElementById(ids.photo)?.querySelector("s")?.textContent).toBe("5");
    expect(textOf(page, ids.dose)).toContain("Heparin 2500 IU(edited)");
    expect(textOf(page, ids.deleted)).toContain("Message deleted by anna");
    expect(textOf(page, ids.locked)).toContain("couldn’t be decrypted");
    expect(page.querySelector(".poll")?.textContent).toContain("intensive care?Yes – 1 voteNo – 0 votes1 person voted");
    expect([...page.querySelectorAll(".state")].map((line) => line.textContent).join()).toMatch(
        /Ben created.*Ben joined/,
    );
    expect(page.body.textContent).not.toContain("25000");
    expect([...page.querySelectorAll("article")].slice(0, 9).map(({ id }) => id)).toEqual(
        Object.values(ids).slice(0, 9),
    );
});

test("JSON has the same, as events with their latest content", async () => {
    const { room, ids } = ward();
    const exported = await read(room, { withEvents: true });
    const text = exportJson(exported.room, exported.events).join("");
    const { events, ...head } = JSON.parse(text);
    const event = (id: string) => events.find((one: { event_id: string }) => one.event_id === id);

    expect(head).toMatchObject({ room_id: ROOM, exported_by: ME, complete: true });
    expect(event("$1")).toMatchObject({ type: "m.room.member", state_key: BEN, content: { membership: "join" } });
    expect(event(ids.dose)).toMatchObject({
        type: "m.room.message",
        content: { body: "Heparin 2500 IU" },
        edited: true,
    });
    expect(event(ids.order)).toMatchObject({ sender: BEN, origin_server_ts: 6, thread_root: ids.root });
    expect(event(ids.root).reactions).toEqual([{ key: "👍", senders: [ME] }]);
    expect([event(ids.deleted).redacted, event(ids.locked).unreadable]).toEqual([true, true]);
    expect(events.at(-1)).toMatchObject({ type: POLL, poll: { ended: false, voters: 1, votes: { yes: 1, no: 0 } } });
    expect(text).not.toContain("25000");
    expect(JSON.parse(exportJson(exported.room, []).join("")).events).toEqual([]);
});

test("a text that has overtaken its photo says so, and when it was written", async () => {
    const room = new FakeRoom();
    const text = room.add(withSendingMarks({}, { earlierFiles: ["a"], written: { at: 1, lateMs: DAY_MS } }));
    const photo = room.add(withSendingMarks({ msgtype: "m.image", body: "bed5.jpg" }, { id: "a" }));
    room.events[0]!.origin_server_ts = DAY_MS;
    const page = await pageOf((await read(room)).room);

    expect(textOf(page, text)).toMatch(/Written .*, sent later1 file belongs before this message.*bed5.jpg/);
    expect(page.getElementById(text)?.querySelector("a")?.getAttribute("href")).toBe(`#${photo}`);
});

test("hidden results stay hidden until the poll ends", async () => {
    const room = new FakeRoom();
    addPoll(room, "Running?", false);
    addPoll(room, "Over?", false, true);
    const exported = await read(room, { withEvents: true });
    const [running, over] = (await pageOf(exported.room)).querySelectorAll(".poll");

    expect(running?.textContent).toBe("Poll: Running?YesNo1 person voted · results are shown at the end");
    expect(over?.textContent).toContain("Yes – 1 vote");
    expect(JSON.stringify(exported.events[0])).toContain('"votes":{}');
});

test("an export fails rather than show a poll without its votes", async () => {
    const room = new FakeRoom();
    addPoll(room, "Transfer?", true);
    room.client.fetchRelations = () => Promise.reject(new Error("no answer"));

    await expect(read(room)).rejects.toThrow("no answer");
});

test("expired messages are left out, also where a reply would quote them", async () => {
    const room = new FakeRoom();
    const root = room.add({ body: "The biopsy is malignant" });
    room.add({}, { type: "m.room.retention", state_key: "", content: { max_lifetime: DAY_MS } });
    const reply = room.add({ body: "Call her", ...inThread(root) }, { origin_server_ts: Date.now() });
    const page = await pageOf((await read(room)).room);

    expect(page.body.textContent).not.toContain("malignant");
    expect(textOf(page, reply)).toContain("In the thread of: a message that is not in this file");
});

test("a reply names its thread even if that began before the period", async () => {
    const room = new FakeRoom();
    const root = room.add({ body: "Bed 4" });
    const reply = room.add({ body: "Give 40 mmol", ...inThread(root) });
    const page = await pageOf((await read(room, { since: 2 })).room);

    expect([...page.querySelectorAll("article")].map(({ id }) => id)).toEqual([reply]);
    expect(textOf(page, reply)).toContain("Bed 4");
});

test("a correction during the export is in the file", async () => {
    const room = new FakeRoom();
    room.fill(250);
    const dose = room.add({ body: "Heparin 25000 IU" });
    const pages = room.messageSource.pages.bind(room.messageSource);
    room.messageSource.pages = async function* (roomId) {
        yield* pages(roomId);
        edit(room, dose, "Heparin 2500 IU");
        await room.sync(5);
    };

    expect(textOf(await pageOf((await read(room)).room), dose)).toContain("Heparin 2500 IU(edited)");
});

test("messages that were edited before the export take no further request", async () => {
    const room = new FakeRoom();
    room.fill(300);
    for (let at = 1; at < 20; at++) edit(room, `$${at}`, "2500 IU");
    room.fill(300);
    await room.sync(10);
    const client = clientOf(room);
    const load = vi.spyOn(client.messageSource, "load");

    await readRoom(client, ROOM, { since: 0, withEvents: false, signal, onProgress: () => {} });
    expect(load).not.toHaveBeenCalled();
});

test("content of other users is escaped or sanitised", async () => {
    const HOSTILE = '"></style></title><script>1</script><img src=x onerror=a()><svg onload=a()>\u202e';
    const room = new FakeRoom();
    const first = room.add({ body: HOSTILE });
    room.add({ ...formatted(HOSTILE), ...inThread(first) });
    room.add({ msgtype: "m.file", filename: HOSTILE, body: `${HOSTILE}.`, ...inThread(HOSTILE.slice(0, -1)) });
    room.add({ msgtype: "m.location", body: HOSTILE, geo_uri: HOSTILE.slice(0, -1) });
    room.add(
        {},
        {
            type: "m.reaction",
            content: { "m.relates_to": { rel_type: "m.annotation", event_id: first, key: "<img>" } },
        },
    );
    addPoll(room, HOSTILE, true);
    room.add({}, { type: "m.room.name", state_key: "", content: { name: HOSTILE } });
    room.add({}, { type: "m.room.topic", state_key: "", content: { topic: HOSTILE } });
    await room.sync(20);
    const { room: exported } = await read(room, { since: 1, withEvents: true });
    const page = await pageOf(exported);

    expect(page.querySelector("script, img, svg")).toBeNull();
    expect(page.body.textContent).not.toContain("\u202e");
    expect(textOf(page, first)).toContain("<script>1</script>");
});

test("a person file has polls, locations and threads, and each message in its latest form", async () => {
    const { room, ids } = ward();
    const entries = room.events.map((data) => ({ category: "messages", belongs_to: ROOM, time_ms: 1, data }));
    vi.mocked(fetchFilePage).mockResolvedValue({ entries, next: null } as never);
    const writePage = vi.fn(exportPage);
    await buildPersonFile(clientOf(room), BEN, { writePage, readme: "", signal, onProgress: vi.fn() });
    const page = await pageOf(writePage.mock.calls[0]![0]);

    expect(textOf(page, ids.order)).toContain("Bed 4");
    expect(textOf(page, ids.place)).toContain("46.94810° N");
    expect(textOf(page, ids.sticker)).toContain("Thumbs up");
    expect(textOf(page, ids.dose)).toContain("Heparin 2500 IU(edited)");
    expect(page.querySelector(".poll")?.textContent).toBe("Poll: Transfer to intensive care?YesNo");
    expect(page.body.textContent).not.toContain("25000");
});

test("file names are safe", () => {
    expect(exportFileName("../../etc/passwd", 0, "json")).toBe("etc-passwd-1970-01-01.json");
    expect(exportFileName("Ward 4B / Café", 0, "html")).toBe("Ward-4B-Café-1970-01-01.html");
    expect(exportFileName("\u202e\u0000", 0, "html")).toBe("room-1970-01-01.html");
});

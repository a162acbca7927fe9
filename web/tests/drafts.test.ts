import "fake-indexeddb/auto";
import { IDBFactory } from "fake-indexeddb";
import { beforeEach, expect, test } from "vitest";
import { Drafts } from "../src/client/messages/drafts.ts";
import { Vault } from "../src/client/session/vault.ts";
import { messageContent } from "../src/model/compose.ts";
import { type Draft, draftOf, editableText, editOf } from "../src/model/draft.ts";
import { WritableStore } from "../src/model/store.ts";
import type { MessageItem } from "../src/model/timeline.ts";

const [ME, BEN] = ["@anna:x", "@ben:x"];
const DIAGNOSIS = "Mr Amsler has hepatitis";
const message = { eventId: "$1", sender: { id: BEN }, content: { type: "text", body: DIAGNOSIS } } as MessageItem;

let vault: Vault;
beforeEach(async () => {
    globalThis.indexedDB = new IDBFactory();
    vault = await Vault.open();
});

const stored = async () => JSON.stringify(await Promise.all((await vault.names()).map((name) => vault.get(name))));

const whole: Draft = {
    text: "/me asks @Zoë <&> Roux and @room about **https://example.org/dose**",
    mentions: [
        { id: "@zoe+1:x", name: "Zoë <&> Roux" },
        { id: "@room", name: "room" },
    ],
    reply: { eventId: "$1", sender: BEN },
    urgency: "critical",
    preview: { url: "https://example.org/dose", content: null },
    files: [],
};

test("a message becomes the draft that it was", () => {
    const thread = { root: "$root", last: "$last" };
    const plain = { ...whole, text: "Yes", mentions: [], reply: null, urgency: null, preview: null };

    for (const draft of [{ ...whole, text: whole.text.replaceAll("**", "") }, plain])
        for (const place of [null, thread])
            expect(draftOf(messageContent({ ...draft, thread: place, me: ME }), ME)).toEqual(draft);
});

test("sending empties a draft but for what was added since, and a returned one is whole after a reload", async () => {
    const drafts = await Drafts.open(vault);
    drafts.restore("!r", whole);
    await drafts.flush();
    expect((await Drafts.open(vault)).read("!r")).toEqual(whole);

    const sent = drafts.read("!r");
    drafts.put("!r", `${whole.text}next`);
    drafts.of("!r").reply.set({ eventId: "$2", sender: BEN });
    drafts.remove("!r", sent);
    expect(drafts.read("!r")).toMatchObject({ text: "next", reply: { eventId: "$2" }, urgency: null, preview: null });
});

test("drafts of version 1.2 lose their copy of the message when they are opened", async () => {
    const original = { msgtype: "m.text", body: DIAGNOSIS };
    await vault.put("draft/!reply", "Since when?");
    await vault.put("draft-parts/!reply", { relation: { mode: "reply", item: message }, urgency: "urgent" });
    await vault.put("draft-parts/!begun", { relation: { mode: "edit", item: message, text: DIAGNOSIS, original } });
    await vault.put("draft-parts/!edit", { relation: { mode: "edit", item: message, text: "Wrong chat", original } });

    await Drafts.open(vault);
    expect(await stored()).not.toContain("Amsler");

    const drafts = await Drafts.open(vault);
    expect(drafts.read("!reply")).toMatchObject({
        text: "Since when?",
        reply: { eventId: "$1", sender: BEN },
        urgency: "urgent",
    });
    expect(drafts.of("!begun").edit.getSnapshot()).toEqual({ eventId: "$1" });
    expect(drafts.of("!edit").edit.getSnapshot()).toEqual({
        eventId: "$1",
        text: "Wrong chat",
        ownWords: "Wrong chat",
    });
});

test.each([null, { ...message, content: { type: "deleted", by: null } } as MessageItem])(
    "an edit ends with its message, unless the person has typed something",
    async (gone) => {
        const before = await Drafts.open(vault);
        before.of("!shortened").edit.set(editOf("$1", DIAGNOSIS, "Amsler has hepatitis"));
        before.of("!typed").edit.set(editOf("$1", DIAGNOSIS, "Ask the ward"));
        before.of("!added").edit.set(editOf("$1", DIAGNOSIS, `${DIAGNOSIS}! Call Dr Roth`));
        await before.flush();

        const [drafts, present] = [
            await Drafts.open(vault),
            new WritableStore<MessageItem | null | undefined>(undefined),
        ];
        drafts.followMessages({ watch: () => present, peek: present.getSnapshot });
        drafts.of("!begun").edit.set({ eventId: "$1" });
        present.set(message);
        expect(drafts.of("!shortened").edit.getSnapshot()?.text).toBe("Amsler has hepatitis");

        present.set(gone);
        await drafts.flush();
        expect(drafts.of("!begun").edit.getSnapshot()).toBeNull();
        expect(await stored()).not.toContain("Amsler");
        expect(await stored()).toContain("Ask the ward");
        expect(drafts.of("!added").edit.getSnapshot()?.text).toBe("…! Call Dr Roth");
    },
);

test("what waits for the outbox stays stored, and so does what is typed meanwhile", async () => {
    const drafts = await Drafts.open(vault);
    let finish = () => {};
    const sending = new Promise<void>((resolve) => (finish = resolve));
    drafts.handOver(sending, { key: "!r", draft: { ...drafts.read("!r"), text: "Bed 2 is worse" } });
    drafts.put("!r", "Please come");
    await expect.poll(stored).toContain("Please come");
    expect((await Drafts.open(vault)).get("!r")).toBe("Bed 2 is worse\nPlease come");

    finish();
    await drafts.flush();
    expect((await Drafts.open(vault)).get("!r")).toBe("Please come");
});

test.each([
    ["Give it now", "Give it now, no insulin", "…, no insulin"],
    ["Give 100 mg", "Give 100 mg in 10 ml", "… in 10 ml"],
    ["Heparin 25000 IU", "Heparin 3000 IU", "… 3000 …"],
    ["Amsler has hepatitis", "Amsler has hepa", undefined],
])("of the edit of “%s” to “%s”, her own words are %s", (original, text, own) => {
    expect(editOf("$1", original, text).ownWords).toBe(own);
});

test("editing keeps what another app has crossed out only in the HTML", () => {
    const content = { type: "text", body: "10 5 mg", html: "<strike>10</strike> 5 mg" };

    expect(editableText({ content } as MessageItem)).toBe("1\u03360\u0336 5 mg");
});

test("a file that cannot be read does not keep the rest of a draft from being stored", async () => {
    const file = new File(["old"], "plan.txt");
    file.arrayBuffer = () => Promise.reject(new DOMException("changed", "NotReadableError"));
    const drafts = await Drafts.open(vault);
    drafts.restore("!r", { ...whole, files: [{ id: "f", file, keepMetadata: false }] });

    await drafts.flush();
    expect(drafts.isUnsaved).toBe(false);
    expect((await Drafts.open(vault)).read("!r")).toEqual(whole);
});

// @vitest-environment jsdom
/** Every way of sending takes the whole draft, and gives it back whole. */
import { expect, test, vi } from "vitest";
import type { AlphornClient } from "../src/client/client.ts";
import { Drafts } from "../src/client/messages/drafts.ts";
import { Messages } from "../src/client/messages/messages.ts";
import { toasts } from "../src/design/Toasts.tsx";
import type { Content } from "../src/model/compose.ts";
import type { Draft } from "../src/model/draft.ts";
import { relationsOf } from "../src/model/sendingMarks.ts";
import { sendDraft, sendMessage } from "../src/views/composer/sendDraft.ts";
import { editUnsent, unsentEvent } from "../src/views/takeBack.ts";

const [ME, BEN] = ["@anna:x", "@ben:x"];
const [PLACE, KEY] = [{ roomId: "!r", threadId: "$root" }, "!r $root"];
const EMPTY: Draft = { text: "", mentions: [], reply: null, urgency: null, preview: null, files: [] };
const CONTEXT: Draft = { ...EMPTY, reply: { eventId: "$bed4", sender: BEN }, urgency: "urgent" };

async function rig(draft: Draft) {
    const nothing = async () => undefined;
    const vault = { names: async () => [], put: nothing, putBytes: nothing, remove: nothing };
    const stored: Content[] = [];
    const outbox = { submit: async (_room: string, _type: string, content: Content) => `t${stored.push(content)}` };
    const parts = [{ getSafeUserId: () => ME }, outbox, { addOwn: nothing }, {}, { of: () => undefined }, {}];

    const client = {
        session: { userId: ME },
        drafts: await Drafts.open(vault as never),
        messages: new Messages(...(parts as unknown as ConstructorParameters<typeof Messages>)),
        timeline: () => ({ isShown: true, showOwnMessage: nothing }),
    } as unknown as AlphornClient;
    client.drafts.restore(KEY, draft);
    return { client, stored, read: () => client.drafts.read(KEY) };
}

const attachment = (name: string) => ({ id: name, file: new File(["…"], name), keepMetadata: false });
const poll = { type: "org.matrix.msc3381.poll.start", content: { question: "Morphine?" } };

test.each<[string, Partial<Draft>, (client: AlphornClient, draft: Draft) => Promise<void>]>([
    ["a text", { text: "Yes" }, (client, draft) => sendDraft(client, PLACE, draft)],
    ["a file", { files: [attachment("a.pdf")] }, (client, draft) => sendDraft(client, PLACE, draft)],
    ["a scheduled text", { text: "Yes" }, (client, draft) => sendDraft(client, PLACE, draft, { sendAt: 1 })],
    ["a poll", {}, (client) => sendMessage(client, PLACE, poll)],
])("%s takes the reply, the thread and the urgency", async (_name, more, send) => {
    const { client, stored, read } = await rig({ ...CONTEXT, ...more });
    await send(client, read());

    expect(stored).toMatchObject([{ "io.alphorn.priority": "urgent", "m.mentions": { user_ids: [BEN] } }]);
    expect(relationsOf(stored[0]!)).toEqual({ thread: "$root", replyTo: "$bed4", edits: null });
    expect(read()).toEqual(EMPTY);
});

test("a text does not pass a file that is still being read", async () => {
    const slow = attachment("scan.pdf");
    let finish = (_bytes: ArrayBuffer): void => undefined;
    const bytes = new Promise<ArrayBuffer>((resolve) => (finish = resolve));
    const reading = vi.spyOn(slow.file, "arrayBuffer").mockReturnValue(bytes);
    const { client, stored } = await rig(EMPTY);

    const sending = [
        sendDraft(client, PLACE, { ...EMPTY, files: [slow] }),
        sendDraft(client, PLACE, { ...EMPTY, text: "See above" }),
    ];
    await expect.poll(() => reading.mock.calls.length).toBeGreaterThan(0);
    finish(new ArrayBuffer(1));
    await Promise.all(sending);
    expect(stored.map(({ body }) => body)).toEqual(["scan.pdf", "See above"]);
});

test("nothing is sent of a draft whose file has changed, and it returns whole", async () => {
    const changed = attachment("plan.pdf");
    changed.file.slice = () =>
        ({ arrayBuffer: () => Promise.reject(new DOMException("", "NotReadableError")) }) as Blob;
    const draft = { ...CONTEXT, text: "Both plans", files: [attachment("a.pdf"), changed] };
    const [{ client, stored, read }, show] = [await rig(draft), vi.spyOn(toasts, "show")];

    await sendDraft(client, PLACE, read());
    expect(stored).toEqual([]);
    expect(read()).toEqual(draft);
    expect(show).toHaveBeenCalledOnce();
    show.mockRestore();
});

test.each([true, false])(
    "Edit returns a message whole and once, or says that it is too late (%s)",
    async (isInTime) => {
        const draft = { ...CONTEXT, text: "@Carla give 100 mg", mentions: [{ id: "@carla:x", name: "Carla" }] };
        const [{ client, stored, read }, show] = [await rig(draft), vi.spyOn(toasts, "show")];
        await sendDraft(client, PLACE, read());

        const cancel = async () => isInTime;
        const unsent = { roomId: "!r", content: stored[0]!, isEditable: true, files: async () => [], cancel };
        editUnsent(client, unsent);
        editUnsent(client, unsent);
        await client.drafts.flush();

        expect(read()).toEqual(isInTime ? draft : EMPTY);
        expect(show).toHaveBeenCalledTimes(isInTime ? 0 : 1);
        show.mockRestore();
    },
);

test("a poll leaves the reply and the urgency to a text that is still being written", async () => {
    const draft = { ...CONTEXT, text: "Give 40 mmol" };
    const { client, read } = await rig(draft);

    await sendMessage(client, PLACE, poll);
    expect(read()).toEqual(draft);
});

test("Edit takes nothing back while another edit is open", async () => {
    const [{ client }, cancel] = [await rig(EMPTY), vi.fn()];
    client.drafts.of(KEY).edit.set({ eventId: "$other", text: "Bed 5" });
    const content = { body: "Yes", "m.relates_to": { rel_type: "m.thread", event_id: "$root" } };

    editUnsent(client, { roomId: "!r", content, isEditable: true, files: async () => [], cancel });
    await client.drafts.flush();
    expect(cancel).not.toHaveBeenCalled();
});

test("a scheduled text returns once if the server does not say whether it is cancelled", async () => {
    const { client } = await rig(EMPTY);
    const unsent = { roomId: "!r", content: { body: "Check the pump" }, isEditable: true, isOnServer: true };

    const unanswered = () => Promise.reject(new TypeError());
    for (const cancel of [unanswered, unanswered, async () => true]) {
        editUnsent(client, { ...unsent, files: async () => [], cancel });
        await client.drafts.flush();
    }
    expect(client.drafts.get("!r")).toBe("Check the pump");
});

test.each([true, undefined])(
    "a photo that is taken back is an original only if it was one (%s)",
    async (isOriginal) => {
        const client = { outbox: { files: async () => [new File([], "wound.heic")] } } as unknown as AlphornClient;
        const pending = { content: { msgtype: "m.file" }, attachments: [{ part: "file", isOriginal }] };

        expect(await unsentEvent(client, pending as never).files()).toMatchObject([{ keepMetadata: !!isOriginal }]);
    },
);

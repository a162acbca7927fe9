// @vitest-environment jsdom
// The dialog for forwarding, and the viewer of pictures.
import { act } from "react";
import { beforeAll, expect, test, vi } from "vitest";
import { language } from "../src/i18n/i18n.ts";
import { WritableStore } from "../src/model/store.ts";
import type { FileInfo, MessageContent, MessageItem } from "../src/model/timeline.ts";
import ForwardDialog from "../src/views/timeline/ForwardDialog.tsx";
import Viewer from "../src/views/timeline/Viewer.tsx";
import { render } from "./render.tsx";

vi.mock("../src/views/timeline/useFile.ts", () => ({
    useFile: (_file: FileInfo, _txnId: null, what: string) => ({ url: `blob:${what}`, failed: false }),
}));
vi.mock("../src/views/MxcAvatar.tsx", () => ({ MxcAvatar: () => null }));
vi.mock("../src/views/contentChecks/LoadedHint.tsx", () => ({ LoadedHint: () => null }));
vi.mock("../src/views/contentChecks/useDialogCheck.ts", () => ({
    useDialogCheck: () => ({ passes: async () => true }),
}));
vi.stubGlobal("matchMedia", () => ({ matches: false }));

beforeAll(() => language.use("en"));

const DELETED: MessageContent = { type: "deleted", by: null };
const FILE: FileInfo = { name: "wound.heic", mime: "image/heic", sizeBytes: 1, url: "mxc://x/a", encrypted: null };
const PHOTO: MessageContent = { type: "image", file: FILE, caption: null, captionHtml: null };
const text = (body: string): MessageContent => ({ type: "text", body, html: null, style: "text" });

function roomWith(first: MessageContent) {
    const itemOf = (content: MessageContent) =>
        ({ kind: "message", key: "$a", eventId: "$a", sender: { name: "Ben" }, at: 1, content }) as MessageItem;
    const timeline = new WritableStore({ items: [itemOf(first)] });

    const client = {
        timeline: () => timeline,
        rooms: new WritableStore([{ id: "!b", name: "Pharmacy", membership: "join" }]),
        sdk: { getRoom: () => ({ maySendMessage: () => true }) },
        messages: { copyOf: () => ({ type: "m.room.message", content: {} }), forward: vi.fn() },
        drafts: { handOver: vi.fn() },
    };
    const change = (content: MessageContent) => act(async () => timeline.set({ items: [itemOf(content)] }));

    return { client, change, props: { roomId: "!a", threadId: null, onClose: vi.fn() }, item: itemOf(first) };
}

const click = (selector: string) => act(async () => document.querySelector<HTMLElement>(selector)!.click());

test.each([
    [text("Heparin 2500 IU"), [expect.stringContaining("Heparin 2500 IU")]],
    [DELETED, []],
])("Forward sends what the message says when the button is pressed: %o", async (content, bodies) => {
    const { client, change, props, item } = roomWith(text("Heparin 25000 IU"));
    await render(<ForwardDialog {...props} item={item} />, client);
    await click(".choice input");

    await change(content);
    expect(document.body.textContent).not.toContain("25000");

    await click("footer .pri");
    expect(client.messages.forward.mock.calls.map(([, , sent]) => sent.body)).toEqual(bodies);
});

test("the viewer says if it can show only the thumbnail", async () => {
    const { client, props } = roomWith(PHOTO);
    await render(<Viewer {...props} eventId="$a" file={FILE} />, client);
    await act(async () => void document.querySelector("img")!.dispatchEvent(new Event("error")));

    expect(document.querySelector("img")?.src).toBe("blob:small");
    expect(document.querySelector(".problem")?.textContent).toContain("can’t show the picture");
});

// @vitest-environment jsdom
import { act } from "react";
import { expect, test, vi } from "vitest";
import type { Attachment } from "../src/client/messages/drafts.ts";
import { toasts } from "../src/design/Toasts.tsx";
import { WritableStore } from "../src/model/store.ts";
import { addAttachments } from "../src/views/composer/attachments.ts";
import AttachmentTiles from "../src/views/composer/AttachmentTiles.tsx";
import { reducedSize } from "../src/views/composer/photoSize.ts";
import { render } from "./render.tsx";

URL.createObjectURL = () => "blob:";
const file = (name: string, type = "", bytes = 1) => new File([new Uint8Array(bytes)], name, { type });

test("the choice of originals applies to photos and videos, also to later ones", async () => {
    const tiles = new WritableStore<readonly Attachment[]>([]);
    const originals = () => tiles.getSnapshot().map((tile) => tile.keepMetadata);
    addAttachments(tiles, [file("a.jpg", "image/jpeg"), file("b.pdf")], null);
    expect(originals()).toEqual([false, false]);
    const { page } = await render(<AttachmentTiles tiles={tiles} />);
    await act(async () => page.querySelector("input")!.click());
    await act(async () => addAttachments(tiles, [file("c.HEIC"), file("d.txt")], null));
    expect(originals()).toEqual([true, false, true, false]);
});

test.each([
    [4_000, 3_000, { width: 2_560, height: 1_920 }],
    [4_000, 6_000, { width: 1_920, height: 2_880 }],
    [2_880, 1_800, { width: 2_880, height: 1_800 }],
    [1_080, 12_000, null],
    [7_680, 2_160, null],
])("a picture of %i × %i stays legible", (width, height, sent) => expect(reducedSize({ width, height })).toEqual(sent));

test("files that are too large or too many are named", () => {
    const [tiles, show] = [new WritableStore<readonly Attachment[]>([]), vi.spyOn(toasts, "show")];
    addAttachments(tiles, [file("large", "", 11), ...Array.from({ length: 52 }, (_, n) => file(`f${n}`, "", 10))], 10);
    expect(tiles.getSnapshot()).toHaveLength(50);
    expect(show.mock.calls.map(([{ text }]) => text)).toEqual(["large", "f50, f51"]);
});

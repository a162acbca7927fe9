// @vitest-environment jsdom
/** Attachments, and files that are too large. */
import { expect, test } from "vitest";
import { toasts } from "../src/design/Toasts.tsx";
import { addAttachments, setKeepMetadata, attachmentsOf } from "../src/views/composer/attachments.ts";

const file = (name: string, size: number, type = "text/plain"): File =>
    new File([new Uint8Array(size)], name, { type });
const names = (cell: ReturnType<typeof attachmentsOf>): string[] => cell.getSnapshot().map((tile) => tile.file.name);

test("files above the server's limit are refused by name; without a limit all are accepted", () => {
    const cell = attachmentsOf("!a", null);
    addAttachments(cell, [file("small.txt", 10), file("film.mp4", 3000)], 2000);
    expect(names(cell)).toEqual(["small.txt"]);
    expect(toasts.getSnapshot().map((toast) => toast.text)).toEqual(["film.mp4"]);
    addAttachments(cell, [file("film.mp4", 3000)], null);
    expect(names(cell)).toEqual(["small.txt", "film.mp4"]);
});

test("only photos can be sent as originals, and further ones use the same choice", () => {
    URL.createObjectURL = () => "blob:x";
    URL.revokeObjectURL = () => undefined;
    const cell = attachmentsOf("!b", null);
    addAttachments(cell, [file("a.jpg", 1, "image/jpeg"), file("b.txt", 1)], null);
    setKeepMetadata(cell, true);
    addAttachments(cell, [file("c.png", 1, "image/png")], null);
    expect(cell.getSnapshot().map((tile) => tile.keepMetadata)).toEqual([true, false, true]);
});

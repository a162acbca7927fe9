// @vitest-environment jsdom
import { act } from "react";
import { expect, onTestFinished, test, vi } from "vitest";
import { Media } from "../../src/client/media/media.ts";
import { MessageFiles } from "../../src/client/media/messageFiles.ts";
import { setFetch } from "../../src/client/network.ts";
import { WritableStore } from "../../src/model/store.ts";
import type { FileInfo } from "../../src/model/timeline.ts";
import { useFile } from "../../src/views/timeline/useFile.ts";
import { render } from "../render.tsx";
import { ROOM } from "./events.ts";

const ownerOf = (eventId: string) => ({ roomId: ROOM, eventId, sender: "@ben:test", at: 1, edit: null });
const photo = (name: string): FileInfo => ({
    name,
    mime: "image/png",
    sizeBytes: 1,
    url: `mxc://test/${name}`,
    encrypted: null,
    owner: ownerOf(`$${name}`),
});

const Photo = ({ file }: { file: FileInfo }) => useFile(file, null, "file").url ?? "missing";

function setUp() {
    const urls = new Set<string>();
    URL.createObjectURL = () => [...urls.add(`blob:${crypto.randomUUID()}`)].at(-1)!;
    URL.revokeObjectURL = (url) => void urls.delete(url);

    const server = vi.fn<typeof fetch>(async () => new Response("x", { headers: { "content-type": "image/png" } }));
    setFetch(server);
    const media = new Media({ baseUrl: "http://localhost", getAccessToken: () => "t" } as never);

    return { urls, server, media, files: new MessageFiles(media) };
}

test("files bypass the HTTP cache, and name the message for which they may be stored", async () => {
    const { server, media, files } = setUp();

    await files.blob(photo("a"));
    media.messageThumbnail("mxc://test/link", 1, ownerOf("$link"));
    media.thumbnail("mxc://test/avatar", 1);
    await media.bytes("mxc://test/export");

    expect(server.mock.calls.map(([, init]) => [init?.cache, (init as { keptFor?: unknown }).keptFor])).toEqual([
        ["no-store", ownerOf("$a")],
        ["no-store", ownerOf("$link")],
        ["no-store", "profile"],
        ["no-store", undefined],
    ]);
});

test("the decrypted files of a message leave the memory with it", async () => {
    const { urls, server, media, files } = setUp();
    const show = async (file: FileInfo, txnId: string | null = null) =>
        files.objectUrl(file, txnId, "file", await files.blob(file, txnId));

    const kept = await show(photo("kept"));
    await show(photo("gone"));
    files.addOwn("txn", new Blob(["x"]), null);
    await show({ ...photo("own"), url: null, owner: undefined }, "txn");
    await show(photo("own"), "txn");
    const link = media.messageThumbnail("mxc://test/link", 1, ownerOf("$link"));
    await expect.poll(() => link.getSnapshot()).not.toBeNull();

    for (const holder of [files, media]) holder.forget((_url, { eventId }) => eventId !== "$kept");

    expect([...urls]).toEqual([kept]);
    server.mockClear();
    await Promise.all([files.blob(photo("kept")), files.blob(photo("gone")), files.blob(photo("own"), "txn")]);
    expect(server).toHaveBeenCalledTimes(2);
});

test("a photo that could not be loaded is loaded when the connection returns, or a little later", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());

    const status = new WritableStore({ state: "offline" });
    const blob = vi.fn().mockRejectedValue(new TypeError("Failed to fetch"));
    const { page } = await render(<Photo file={photo("a")} />, {
        files: { blob, objectUrl: () => "shown" },
        continuity: { status },
    });
    expect(page.textContent).toBe("missing");

    await act(async () => status.set({ state: "ok" }));
    expect(blob).toHaveBeenCalledTimes(2);

    blob.mockResolvedValue(new Blob());
    await act(() => vi.runOnlyPendingTimersAsync());
    expect(page.textContent).toBe("shown");
});

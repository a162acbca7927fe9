import { afterEach, expect, test, vi } from "vitest";
import { fetchOptional } from "../../src/continuity/optionalResources.ts";

const DATE = "Tue, 01 Dec 2026 10:00:00 GMT";
const SERVER = "https://chat.example.org";
const BACKUP = `${SERVER}/_matrix/client/v3/room_keys/version`;

function serve(status: number) {
    const server = vi.fn(async (_: string | URL) => new Response(null, { status, headers: { date: DATE } }));
    vi.stubGlobal("fetch", server);
    return server;
}

afterEach(() => void vi.unstubAllGlobals());

test.each([
    BACKUP,
    `${SERVER}/_alphorn/v1/nodes`,
    `${SERVER}/_matrix/client/v3/user/%40a%3Ax/account_data/io.alphorn.keyring.passkeys`,
    `${SERVER}/_matrix/client/unstable/org.matrix.msc3814.v1/dehydrated_device`,
])("%s can be missing without a 404 on the wire", async (url) => {
    const server = serve(204);
    const response = await fetchOptional(new URL(url), { method: "GET" });
    expect(server.mock.calls[0]?.[0]).toBe(`${url}?io.alphorn.optional=true`);
    expect([response.status, response.headers.get("date")]).toEqual([404, DATE]);
    expect(await response.json()).toEqual({ errcode: "M_NOT_FOUND" });
});

test.each([200, 401, 404, 503])("the status %i is passed on", async (status) => {
    serve(status);
    expect((await fetchOptional(BACKUP)).status).toBe(status);
});

test.each([
    ["POST", BACKUP],
    ["GET", `${BACKUP}/1`],
    ["GET", `${SERVER}/_alphorn/admin/v1/nodes`],
    ["GET", `${SERVER}/_alphorn/v1/people?search=/room_keys/version`],
])("%s %s is not changed", async (method, url) => {
    const server = serve(204);
    expect((await fetchOptional(url, { method })).status).toBe(204);
    expect(server.mock.calls[0]?.[0]).toBe(url);
});

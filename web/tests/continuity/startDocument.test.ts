import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { StartDocument } from "../../src/continuity/startDocument.ts";

const V3 = "/_matrix/client/v3";
const LOCK = `${V3}/user/%40anna/account_data/lock`;
const BACKUP = `${V3}/room_keys/version`;
const RULES = `${V3}/pushrules/`;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const SET_UP = {
    [LOCK]: [200, { v: 1 }],
    [BACKUP]: [200, {}],
    [RULES]: [200, {}],
    [`${V3}/user/%40anna/account_data/io.alphorn.keyring.secrets`]: [200, {}],
    [`${V3}/user/%40anna/account_data/m.secret_storage.default_key`]: [200, {}],
};

function signIn(document = Response.json({ responses: SET_UP })) {
    const asked: string[] = [];
    const start = new StartDocument(async (input) => {
        asked.push(new URL(input).pathname);
        return asked.at(-1)!.endsWith("/start") ? document : Response.json({ from: "server" });
    });
    start.begin();

    const ask = async (path: string, method = "GET") =>
        (await start.fetch(`https://chat.test${path}`, { method, headers: { Authorization: "Bearer x" } })).json();
    return { start, asked, ask };
}

test("repeated reads cost one request", async () => {
    const { start, asked, ask } = signIn();
    await Promise.all([ask(LOCK), ask(RULES)]);
    await ask(`${V3}/keys/query`, "POST");
    start.noteAccountData("lock", { v: 1 });

    expect(await ask(LOCK)).toEqual({ v: 1 });
    expect(asked).toEqual(["/_alphorn/v1/start", `${V3}/keys/query`]);
});

test.each<[string, string, (session: ReturnType<typeof signIn>) => unknown]>([
    ["this device has written it", LOCK, ({ ask }) => ask(LOCK, "PUT")],
    ["another device has written it", LOCK, ({ start }) => start.noteAccountData("lock", { v: 2 })],
    ["this device has changed something else", LOCK, ({ ask }) => ask(`${V3}/account/password`, "POST")],
    ["time has passed", LOCK, () => vi.advanceTimersByTime(21_000)],
    ["a sync may have told of a change", RULES, ({ ask }) => ask(`${V3}/sync`)],
    ["another device has changed other keys", BACKUP, ({ start }) => start.noteAccountData("lock", { v: 2 })],
    ["this device has backed up keys", BACKUP, ({ ask }) => ask(`${V3}/room_keys/keys`, "PUT")],
])("the server is asked if %s", async (_name, path, change) => {
    const session = signIn();
    await session.ask(LOCK);
    await change(session);

    expect(await session.ask(path)).toEqual({ from: "server" });
});

test.each([new Response("", { status: 404 }), new Response("<html>"), Response.json({})])(
    "without a document, each read goes to the server",
    async (document) => expect(await signIn(document).ask(LOCK)).toEqual({ from: "server" }),
);

test("while the account's keys are incomplete, the server is asked for all of them", async () => {
    const { ask } = signIn(Response.json({ responses: { ...SET_UP, [BACKUP]: [404, {}] } }));

    expect(await Promise.all([LOCK, BACKUP, RULES].map((path) => ask(path)))).toEqual([
        { from: "server" },
        { from: "server" },
        {},
    ]);
});

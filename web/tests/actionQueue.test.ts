/** Answers, locations and ticks wait for the server. New alerts do not. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ActionQueue, type Action } from "../src/client/alerts/actionQueue.ts";
import { AlertsApi, type Schemas } from "../src/client/alerts/api.ts";
import { sendAction } from "../src/client/alerts/sendAction.ts";
import { setFetch } from "../src/client/network.ts";
import { StoredValue } from "../src/client/storedValue.ts";
import { patientFetch } from "../src/continuity/busyServer.ts";
import { browserRuntime } from "../src/continuity/runtime.ts";
import { MemoryStorage } from "./memoryStorage.ts";

const START = 1_000_000;
const SAFE: Action = { kind: "answer", subject: "fire", title: "Fire", text: "I am safe", choice: 1 };
const HELP: Action = { ...SAFE, text: "I need help", choice: 2 };
const LOCATION: Action = { kind: "location", subject: "fire", title: "Fire", text: "Stair 2" };
const TICK: Action = { kind: "tick", subject: "flood", title: "Flood", text: "Pump", task: 0, done: true };

const api = new AlertsApi(() => "token");
const accept = async () => Response.json({});
const silence = () => new Promise<Response>(() => {});
const dead = () => Promise.reject(new TypeError("no node answers"));
const busy = async () => Response.json({ errcode: "M_LIMIT_EXCEEDED", retry_after_ms: 1_000 }, { status: 429 });
const conflict = async (reason?: string) => Response.json({ "io.alphorn.reason": reason }, { status: 409 });
const minutes = (count: number) => vi.advanceTimersByTimeAsync(count * 60_000);

/** Returns the requests from now on. */
function serve(respond: (path: string) => Promise<Response>): string[] {
    const requests: string[] = [];
    setFetch((url, init) => {
        const path = String(url).replace("/_alphorn/v1/alerts", "");
        requests.push(`${path} ${init?.body}`);
        return respond(path);
    });
    return requests;
}

function openPage(storage = new MemoryStorage(), clockErrorMs = 0) {
    const page = new AbortController();
    const queue = new ActionQueue(
        new StoredValue(storage, "actions"),
        {
            connect: async () => {},
            toServerTime: ({ deviceTime }) => deviceTime + clockErrorMs,
            send: async (action, signal) => void (await sendAction(api.until(signal), action)),
        },
        page.signal,
    );

    const reload = (nextErrorMs = 0): ActionQueue => {
        page.abort();
        return openPage(storage, nextErrorMs).queue;
    };
    return { queue, storage, reload };
}

beforeEach(() => {
    vi.useFakeTimers({ now: START });
    vi.stubGlobal("location", { origin: "" });
});
afterEach(() => void vi.useRealTimers());

test("an immediate answer has no time, and is not sent again after a reload", async () => {
    const requests = serve(accept);
    const { queue, reload } = openPage();
    await queue.add(HELP);
    await minutes(1);

    reload();
    await minutes(1);
    expect(requests).toEqual(['/fire/answer {"choice":2}']);
});

test.each(Object.entries({ dead, silence, busy }))(
    "actions survive a reload, in order and with one time: %s",
    async (_name, failure) => {
        serve(failure);
        const { queue, reload } = openPage(undefined, 300);
        await queue.add(HELP);
        await queue.add(LOCATION);
        await minutes(5);
        await queue.add(HELP);
        expect(queue.getSnapshot().map(({ isDelayed }) => isDelayed)).toEqual([true, true]);

        const requests = serve(accept);
        const next = reload(700);
        await minutes(5);
        expect(requests).toEqual([
            `/fire/answer?done_at=${START + 300} {"choice":2}`,
            '/fire/location {"text":"Stair 2"}',
        ]);
        expect(next.getSnapshot()).toEqual([]);
    },
);

test("a slow server gets the time to answer, and every repetition of a tick has the same transaction", async () => {
    const requests = serve(() => new Promise((resolve) => setTimeout(() => resolve(accept()), 30_000)));
    const { queue } = openPage();
    await queue.add(TICK);
    await minutes(5);

    expect(queue.getSnapshot()).toEqual([]);
    expect(new Set(requests.map((request) => request.split(/[? ]/)[0])).size).toBe(1);
});

test("a stuck tick does not hold back a call for help", async () => {
    serve((path) => (path.startsWith("/incidents") ? silence() : accept()));
    const { queue } = openPage();
    await queue.add(TICK);
    await queue.add(HELP);
    await minutes(1);

    expect(queue.getSnapshot()).toMatchObject([TICK]);
});

test("a call for help that was taken back does not go out", async () => {
    serve(dead);
    const { queue } = openPage();
    for (const action of [HELP, LOCATION, SAFE]) await queue.add(action);
    await minutes(1);

    const requests = serve(accept);
    await minutes(1);
    expect(requests).toEqual([`/fire/answer?done_at=${START} {"choice":1}`]);
});

test.each([
    ["app", []],
    ["sms", [{ refusal: "superseded" }]],
])("a call for help yields to a later answer, but not to the one that it replaced: %s", async (way, left) => {
    serve(silence);
    const { queue } = openPage();
    await queue.add(SAFE);
    await queue.add(HELP);
    await minutes(1);

    serve(async (path) => {
        if (path === "/inbox")
            return Response.json({ entries: [{ alert: { id: "fire" }, answer: { choice: 1, way } }] });
        return path.includes("done_at") ? conflict("superseded") : accept();
    });
    await minutes(5);
    expect(queue.getSnapshot()).toMatchObject(left);
});

test("a refusal survives a reload, and is not repeated", async () => {
    const requests = serve(() => conflict());
    const { queue, reload } = openPage();
    await queue.add(HELP);
    await minutes(1);

    const next = reload();
    await minutes(1);
    expect(next.getSnapshot()).toMatchObject([{ refusal: "ended" }]);
    expect(requests).toHaveLength(1);
});

test("a full device says so, and still sends", async () => {
    serve(dead);
    const { queue, storage } = openPage();
    storage.writesLeft = 0;
    await queue.add(HELP);
    expect(queue.getSnapshot()).toMatchObject([{ isUnsaved: true }]);

    serve(accept);
    await minutes(1);
    expect(queue.getSnapshot()).toEqual([]);
});

test("a new alert that a busy server has put off is not sent minutes later", async () => {
    const server = vi.fn(busy);
    const patient = patientFetch(browserRuntime(), server);
    setFetch((url, init) => patient(String(url), init));
    const outcome = api.raise({ transaction_id: "one" } as Schemas["NewAlert"]).catch((error: unknown) => error);
    await minutes(0.5);

    server.mockClear();
    await minutes(15);
    expect(server).not.toHaveBeenCalled();
    expect(await outcome).toMatchObject({ kind: "offline" });
});

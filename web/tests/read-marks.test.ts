import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Failure } from "../src/client/failures.ts";
import { ReadMarks } from "../src/client/history/readMarks.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function reader() {
    const server = vi.fn(async (_eventId: string) => {});
    const marks = new ReadMarks(() => true);

    const read = async (eventId: string, delayMs = 0): Promise<void> => {
        marks.set("!room", { eventId, send: () => server(eventId) }, delayMs);
        await vi.advanceTimersByTimeAsync(0);
    };

    return { server, marks, read };
}

test("a mark is sent once, however long the server takes to report it", async () => {
    const { server, read } = reader();
    for (const id of ["$1", "$1", "$2"]) await read(id);

    expect(server.mock.calls.flat()).toEqual(["$1", "$2"]);
});

test("marks that follow each other closely become one, unless the page is left", async () => {
    const { server, marks } = reader();
    for (const eventId of ["$1", "$2", "$3", "$4", "$5"]) {
        marks.set("!room", { eventId, send: () => server(eventId), pauseMs: 3_000 });
        await vi.advanceTimersByTimeAsync(1_100);
    }
    marks.flush();

    expect(server.mock.calls.flat()).toEqual(["$1", "$3", "$5"]);
});

test("after an outage, the latest mark arrives", async () => {
    const { server, read } = reader();
    server.mockRejectedValueOnce(new Failure("offline"));

    for (const id of ["$1", "$2", "$3"]) await read(id);
    await vi.runAllTimersAsync();

    expect(server.mock.calls.flat()).toEqual(["$1", "$3"]);
});

test("a delayed mark leaves early on request", async () => {
    const { server, marks, read } = reader();
    for (const id of ["$1", "$2"]) await read(id, 60_000);

    marks.flush();

    expect(server.mock.calls.flat()).toEqual(["$2"]);
});

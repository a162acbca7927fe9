import type { MatrixClient } from "matrix-js-sdk";
import { expect, test, vi } from "vitest";
import { Colleagues } from "../src/client/people/colleagues.ts";
import { request } from "../src/client/request.ts";

vi.mock("../src/client/request.ts");

const entry = (name: string) => ({ user_id: `@${name}:test`, profile: { displayname: name } });

function open(kept: unknown[]) {
    const list = new Colleagues({ getSafeUserId: () => "@me:test" } as MatrixClient);
    list.keepIn({ read: async () => kept.at(-1), write: async (value: unknown) => void kept.push(value) } as never);

    const shown = () => list.getSnapshot().people.map(({ name, presence }) => `${name} ${presence}`);
    return { list, shown };
}

test("the next page asks for the changes of the stored list, and keeps its other parts", async () => {
    const kept: unknown[] = [];
    vi.mocked(request)
        .mockResolvedValueOnce({ parts: { 10: [entry("anna")] }, known: "half", complete: false })
        .mockResolvedValueOnce({ parts: { 11: [entry("beat")] }, known: "all", complete: true })
        .mockResolvedValueOnce({
            parts: { 9: [entry("carla")], 11: [] },
            known: "new",
            complete: true,
            presence: "ou",
        });
    await open(kept).list.store();

    const { list, shown } = open(kept);
    await list.store();

    expect(vi.mocked(request).mock.calls.map((call) => call[4])).toEqual(
        ["", "half", "all"].map((known) => ({ known })),
    );
    expect(shown()).toEqual(["anna away", "carla here"]);
});

test("the list of an earlier version is shown without a server", async () => {
    vi.mocked(request).mockRejectedValue(new TypeError("offline"));
    const { list, shown } = open([{ people: [{ id: "@anna:test", name: "anna", presence: null }], receivedAt: 1 }]);

    await expect(list.store()).rejects.toThrow();
    expect(shown()).toEqual(["anna null"]);
});
